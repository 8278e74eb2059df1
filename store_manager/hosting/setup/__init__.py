"""`store-manager setup`: makes a machine a shop's server. It begins in `wizard`."""
