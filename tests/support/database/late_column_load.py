"""The load under which a late column damages a node without the fix: reads of products, and released claims."""

import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from uuid import uuid4

from cassandra import ConsistencyLevel

from store_manager.database.failures import DRIVER_ERRORS
from tests.support.hosting.nodes import talk_to
from tests.support.waiting import until

READERS, CLAIMERS = 6, 3
WARM_UP = 30


@contextmanager
def running(cluster, keyspace):
    """Send the load by plain CQL through all nodes, from before the block until after it; yield what was answered."""
    ended, answered = threading.Event(), Counter()

    def read():
        session.execute(f"SELECT name FROM {keyspace}.products WHERE product_id = {uuid4()}")

    def claim_and_release():
        claim_id = uuid4()
        key = f"kind = 'sku' AND value = '{claim_id}'"
        session.execute(f"UPDATE {keyspace}.claims SET claim_id = {claim_id} WHERE {key} IF claim_id = null")
        session.execute(f"DELETE FROM {keyspace}.claims WHERE {key} IF claim_id = {claim_id}")

    def repeat(send):
        while not ended.is_set():
            try:
                send()
                answered[send.__name__] += 1
            except DRIVER_ERRORS:  # a replica that lacks a new column fails the read
                answered["failed"] += 1

    def wait_for_more():
        enough = {name: answered[name] + WARM_UP for name in ("read", "claim_and_release")}
        until(lambda: all(answered[name] >= count for name, count in enough.items()), "the load to be answered")

    with (
        talk_to(*cluster.addresses, level=ConsistencyLevel.QUORUM) as session,
        ThreadPoolExecutor(READERS + CLAIMERS) as pool,
    ):
        senders = [pool.submit(repeat, send) for send in [read] * READERS + [claim_and_release] * CLAIMERS]
        try:
            wait_for_more()
            yield answered
            wait_for_more()
        finally:
            ended.set()
            for sender in senders:
                sender.result()
