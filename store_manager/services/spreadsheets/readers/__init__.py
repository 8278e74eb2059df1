"""Rows become lines for `/batches`."""
