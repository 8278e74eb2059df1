"""A managed installation grows to three machines on loopback while it sells, and then sells without the first.

It needs both cores of a small machine, so `make test-all` and `.ci/run` run it alone.
With GROWTH_ORDERS=100000, it measures the growth of a shop with so many orders. `ARGS=-s` shows the time.
"""

import os
from contextlib import closing, nullcontext
from dataclasses import replace

import pytest

from benchmarks import backups
from store_manager import logs
from store_manager.database.connections import connect
from tests.support.database.cassandra_fixtures import Place, settings_for
from tests.support.hosting.grown_shop import Computer, opened, timed

ORDERS = int(os.environ.get("GROWTH_ORDERS", "0"))
pytestmark = [pytest.mark.three_machines, pytest.mark.timeout(3600 if ORDERS else 1200)]


def set_up_with_orders(shop, first):
    first.environment["RECOVERY_INTERVAL_S"] = "0"  # a sum made meanwhile would miss the backdated orders
    shop.set_up()
    settings = replace(settings_for(Place((first.address,)), replicas=1), cassandra_keyspace="store_manager")
    logs.configure("ERROR", "console")
    with closing(connect(settings)):
        backups.seed(ORDERS)
    first.stop()
    del first.environment["RECOVERY_INTERVAL_S"]
    first.start()
    shop.await_store(first)


def test_a_selling_shop_grows_to_three_machines_and_sells_without_the_first(tmp_path):
    first, second, third = (Computer(tmp_path / f"machine{number}", f"127.0.{110 + number}.1") for number in (1, 2, 3))
    with opened(first) as shop:
        if ORDERS:
            set_up_with_orders(shop, first)
        else:
            shop.set_up()
        shop.create_key(first)
        # At its end, this block holds every response against what the two remaining machines have stored.
        with shop.selling():
            shop.await_sales()
            code = shop.invite(first)
            shop.await_sales()
            # Only a measurement has an idle host. On a busy one, a request can fail during the growth.
            with shop.without_failure() if ORDERS else nullcontext():
                shop.join(second, code)
                shop.wait(lambda: shop.summarize(first) == (2, 2, 0), "the second machine waits")
                with timed("the growth"):
                    shop.join(third, shop.invite(second))
                    sales_before_the_copying = len(shop.sold)
                    shop.await_protection(first, second, third)
            assert len(shop.sold) > sales_before_the_copying

            shop.target = second
            shop.await_sales()
            with shop.without_failure():
                first.kill()
                shop.wait(lambda: shop.summarize(second) == (3, 2, 0), "the loss is seen")
        printed = shop.require_clean_audit(third)
        if ORDERS:
            assert f"orders: {1 + ORDERS + len(shop.sold)} " in printed.replace(",", "")
