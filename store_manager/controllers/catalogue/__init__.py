"""The endpoints for products."""
