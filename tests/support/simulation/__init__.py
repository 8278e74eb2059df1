"""Runs the real rounds of a shop's machines in a seeded world, with models of the clock, network and Cassandra.

`make test` plays some histories, and `make drill DRILLS=simulation` plays 2,000. The simulated clocks agree, no machine
crashes within a round, and the shop deletes nothing in the first 16 s of an absence.
"""
