"""Which nodes hold a product, how these nodes are, and which of them responded."""
