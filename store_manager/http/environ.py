"""The store's keys in the WSGI environment."""

IS_STREAMED = "store_manager.is_streamed"
"""Set in the WSGI environment for a response that is too large for memory. It is sent after its turn has ended."""
