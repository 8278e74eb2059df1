"""`store-manager upgrade`: switches a checkout to a new version. It begins in `self_upgrade`."""
