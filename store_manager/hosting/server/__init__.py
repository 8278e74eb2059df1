"""The HTTP server: its worker processes, and the buffering of requests."""
