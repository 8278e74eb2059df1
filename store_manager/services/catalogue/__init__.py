"""The catalogue: the products that the store sells."""
