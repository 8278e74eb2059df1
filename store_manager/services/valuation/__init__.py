"""What the stock is worth: one weighted average cost for each product and day (ADR 050). Begin with `rules`."""
