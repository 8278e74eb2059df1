"""What a file of past sales says: its times, statuses and amounts. `readers.history` makes lines of it."""
