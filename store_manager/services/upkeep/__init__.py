"""Sample data, and the checks of currency and repairs."""
