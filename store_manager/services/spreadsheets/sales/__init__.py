"""What a file of past sales says: its columns, times, statuses and amounts. `readers.history` makes lines of it."""
