"""Rows derived from other rows: search words, listings, the change log and sums."""
