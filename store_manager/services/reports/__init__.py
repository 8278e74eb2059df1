"""Reports on sales and takings."""
