"""Helpers that know nothing of shops or of Cassandra's tables."""
