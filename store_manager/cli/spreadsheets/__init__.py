"""`store-manager import` and `export`: options, questions and output. `services.spreadsheets` does the work."""
