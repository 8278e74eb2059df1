"""A replacement is interrupted in several ways, and a machine stays away, while the shop sells.

The tests continue each other. The machines are on loopback.
"""

import json
import shutil
from contextlib import ExitStack

import pytest

from store_manager import clocks
from store_manager.services.system.machine_states import FACTOR_3, STREAMING, SURVIVORS
from tests.support.hosting.grown_shop import Computer, opened

pytestmark = pytest.mark.timeout(1800)


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    folder = tmp_path_factory.mktemp("replacement")
    machines = [Computer(folder / f"machine{one}", f"127.0.{117 + one}.1") for one in (1, 2, 3, 4)]
    with opened(machines[0]) as shop, ExitStack() as shop.till:
        shop.first, shop.second, shop.damaged, shop.third = machines
        shop.set_up()
        shop.create_key(shop.first)
        for machine in (shop.second, shop.damaged):
            shop.join(machine, shop.invite(shop.first))
        shop.await_protection(*machines[:3])
        shop.till.enter_context(shop.selling())
        yield shop


def test_an_emptied_machine_does_not_start_and_dies_as_its_own_replacement(shop):
    with shop.without_failure():
        shop.damaged.kill()
        shutil.rmtree(shop.damaged.folder / ".lab/store-1")
        shop.damaged.start()
        shop.wait(lambda: "--replace 3" in shop.damaged.log.read_text(), "it asks for its replacement")
        shop.damaged.stop()
        shop.join(shop.damaged, shop.invite(shop.second, "--replace", "3"))
        shop.wait(lambda: "Replacing a node" in shop.damaged.read_node_log(), "it is about to stream")
        shop.damaged.kill()


def test_another_machine_takes_its_place_despite_a_power_cut(shop):
    machines = shop.first, shop.second, shop.third
    with shop.without_failure():
        shop.join(shop.third, shop.invite(shop.second, "--replace", "3"))
        shop.await_step(STREAMING)
    shop.wait(lambda: "JOINING: sleeping" in shop.third.read_node_log(), "it is about to stream")
    for machine in machines:
        machine.kill()
    for machine in machines:
        machine.start()
    shop.await_step(SURVIVORS)
    shop.await_sales()
    with shop.without_failure():
        shop.await_protection(*machines)


def test_a_machine_that_was_away_is_repaired_although_another_is_dead(shop):
    def list_absent():
        return [one["number"] for one in shop.second.membership["roster"]["members"] if one["absent_since_s"]]

    shop.target = shop.second
    shop.await_sales()
    shop.third.kill()
    shop.await_sales()
    shop.first.kill()
    membership = shop.third.membership  # as if it had been away for an hour
    membership["roster"]["members"][2]["absent_since_s"] = clocks.system_time().timestamp() - 3600
    membership["roster"] |= {"step": FACTOR_3, "version": membership["roster"]["version"] + 1}
    (shop.third.folder / ".lab/machines/membership.json").write_text(json.dumps(membership))
    shop.third.start()
    shop.wait(lambda: list_absent() == [3], "the absence is known")
    shop.wait(lambda: list_absent() == [], "the absence is repaired")


def test_the_two_machines_have_every_acknowledged_order(shop):
    shop.await_sales()
    shop.till.close()
    shop.require_clean_audit(shop.third)
