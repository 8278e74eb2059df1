"""Where the table of a file is, what kind of file it is, and which column is which field."""
