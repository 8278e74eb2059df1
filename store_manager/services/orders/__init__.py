"""Orders: placing, changing, handing over and returning them."""
