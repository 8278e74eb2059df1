"""The audit: checks every invariant of the store while it sells. It starts in `runs`."""
