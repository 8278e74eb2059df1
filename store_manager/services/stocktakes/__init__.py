"""Stocktakes: several people count shelves, and a manager books the sums."""
