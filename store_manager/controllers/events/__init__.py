"""The endpoints that tell other systems what has changed: the event feed and webhooks."""
