"""The endpoints of stocktakes."""
