"""Consignments, the documents that move stock without a sale: transfers and purchase orders."""
