"""Batches: many changes of products, prices, stock or customers in one request, and their undo."""
