"""Spreadsheet files as people and suppliers write them, and the lines that batches take.

`reading` is the way in and `writing` the way out. Only `imports` asks the database.
"""
