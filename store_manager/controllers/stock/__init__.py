"""The endpoints for stocks and their movements."""
