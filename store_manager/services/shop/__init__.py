"""The shop's settings, such as its taxes and tills."""
