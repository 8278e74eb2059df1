"""File formats: CSV and workbooks become rows of cells."""
