"""The endpoints for tills, receipts and gift cards."""
