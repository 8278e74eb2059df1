"""Orders: placing, changing, fulfilling and returning them."""
