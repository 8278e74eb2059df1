"""Experiments on several nodes of one machine: it adds faults and shortcuts to `node`.

A shop does not need it, and the service's image does not have it.
"""
