"""Runs the store on a shop's machines. `run`, `setup` and `upgrade` are the owner's three commands."""
