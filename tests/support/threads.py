"""Lets a colleague act in the middle of a request."""

from concurrent.futures import ThreadPoolExecutor


def elsewhere(act):
    """Act in another thread, so that nothing of the present request is inherited."""
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(act).result()
