"""The records that tills keep of their bookings, and how they come back after a restore (ADR 045)."""
