"""The event feed, and the webhooks that send it."""
