"""The endpoints of transfers and purchase orders."""
