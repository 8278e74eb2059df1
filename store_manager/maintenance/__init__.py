"""Work on the data of a running store, on any cluster: audit, backup, restore and repair."""
