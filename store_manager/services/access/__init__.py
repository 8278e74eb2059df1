"""Access control: callers, their keys and their roles."""
