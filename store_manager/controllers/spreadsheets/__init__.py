"""The endpoints that read a spreadsheet or an invoice for an import."""
