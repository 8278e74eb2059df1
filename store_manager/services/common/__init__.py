"""Only forwards an import of version 1.3.0. New code does not belong here."""
