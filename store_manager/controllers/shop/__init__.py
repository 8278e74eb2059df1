"""The shop's settings, and its pages."""
