"""The scopes of the intents of orders."""

from store_manager.services.documents.intents import Intent

__all__ = ["ADVANCING", "CHANGING", "PLACING", "Intent"]

PLACING, ADVANCING, CHANGING = "placing", "advancing", "changing"
"""To place an order, to fulfil or cancel one, and to change one in another way."""
