"""Sample data: the few products of a first start, and a full shop with its past."""
