"""The endpoints by which other systems follow the store."""
