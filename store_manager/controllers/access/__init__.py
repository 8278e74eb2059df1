"""The endpoints for access keys, staff, devices and sessions."""
