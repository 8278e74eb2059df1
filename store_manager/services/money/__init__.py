"""Prices and taxes, and what the payments of an order change: gift cards, tills and the journal."""
