"""The erasure and the export of a customer's data, and what has ended for good."""
