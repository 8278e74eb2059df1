"""The customers, whom the API calls users."""
