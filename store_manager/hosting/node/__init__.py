"""Runs Cassandra on this machine, without containers: Java, jars, configuration, start and supervision.

A shop and the lab both build on it. It knows none of the store's tables.
"""
