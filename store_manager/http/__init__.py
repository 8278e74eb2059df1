"""The HTTP plumbing that all controllers share: contracts, fields, errors, access and middleware."""
