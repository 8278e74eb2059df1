"""`store-manager import`, `undo` and `export`: options, questions and output. The services do the work."""
