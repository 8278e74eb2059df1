"""Shops that do the same work over HTTP: the store, Vendure, and a minimal server on PostgreSQL."""
