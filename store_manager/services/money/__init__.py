"""Prices and taxes, and what follows the payments of an order: gift cards, tills and the journal."""
