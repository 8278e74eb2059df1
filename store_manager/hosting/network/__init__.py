"""How devices find and trust the shop: its addresses, its name and its certificates."""
