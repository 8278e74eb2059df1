"""The endpoints for reports, and for the list of changes."""
