"""The state of the service, and the explanations of its errors."""
