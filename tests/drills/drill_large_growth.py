"""A shop with 100,000 orders grows to three machines on loopback while it sells. `ARGS=-s` shows the times."""

from contextlib import closing
from dataclasses import replace

import pytest

from benchmarks import backups
from store_manager import logs
from store_manager.database.connections import connect
from tests.support.database.cassandra_fixtures import Place, settings_for
from tests.support.hosting.grown_shop import Computer, opened, timed

ORDERS = 100_000
pytestmark = [pytest.mark.three_machines, pytest.mark.timeout(3600)]


def test_it_grows_without_a_failed_request_and_the_new_machines_have_every_order(tmp_path):
    first, second, third = (Computer(tmp_path / f"machine{one}", f"127.0.{114 + one}.1") for one in (1, 2, 3))
    with opened(first) as shop:
        first.environment["RECOVERY_INTERVAL_S"] = "0"  # a sum made meanwhile would miss the backdated orders
        shop.set_up()
        shop.create_key(first)
        settings = replace(settings_for(Place((first.address,)), replicas=1), cassandra_keyspace="store_manager")
        logs.configure("ERROR", "console")
        with timed("writing the orders"), closing(connect(settings)):
            backups.seed(ORDERS)
        first.stop()
        del first.environment["RECOVERY_INTERVAL_S"]
        first.start()
        shop.await_store(first)
        with shop.selling():
            with timed("the first invitation"):
                code = shop.invite(first)
            shop.await_sales()
            with shop.without_failure():
                shop.join(second, code)
                with timed("the growth"):
                    shop.join(third, shop.invite(first))
                    shop.await_protection(first, second, third)
            shop.target = second
            shop.await_sales()
            first.kill()
        assert f"orders: {1 + ORDERS + len(shop.sold)} " in shop.require_clean_audit(third).replace(",", "")
