"""The endpoints for receipt printers and cash drawers."""
