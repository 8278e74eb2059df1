"""The endpoints for customers."""
