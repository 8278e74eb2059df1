"""What services of all areas share."""
