"""What services of all areas share."""

from store_manager import clocks

__all__ = ["clocks"]
