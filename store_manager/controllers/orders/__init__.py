"""The endpoints for orders, sales and returns."""
