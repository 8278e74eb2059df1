"""The API's resources: one Flask-RESTX namespace for each noun. HTTP in, HTTP out, no business rule."""
