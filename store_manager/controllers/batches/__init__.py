"""The endpoints for batches."""
