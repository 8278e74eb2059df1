"""The endpoints for batches and spreadsheets."""
