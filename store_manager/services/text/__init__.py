"""Normalizes and parses what people type or scan."""
