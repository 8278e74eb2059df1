"""Backups of a store that keeps selling, and their restore (ADR 021)."""
