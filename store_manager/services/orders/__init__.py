"""Orders: placing, changing, handing over and returning them, and recovery after a crash."""
