"""The endpoints by which tills bring back their bookings after a restore."""
