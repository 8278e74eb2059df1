"""The endpoints that send receipts and purchase orders by e-mail."""
