"""The first machine and a joining one are killed at each step of the growth, while the shop sells.

The tests continue each other. The machines are on loopback.
"""

from contextlib import ExitStack

import pytest

from store_manager.services.system.machine_states import GrowthStep
from tests.support.hosting.grown_shop import Computer, opened

pytestmark = [pytest.mark.three_machines, pytest.mark.timeout(1800)]


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    folder = tmp_path_factory.mktemp("growth")
    machines = [Computer(folder / f"machine{one}", f"127.0.{103 + one}.1") for one in (1, 2, 3, 4)]
    with opened(machines[0]) as shop, ExitStack() as shop.till:
        shop.first, shop.lost, shop.third, shop.second = machines
        shop.set_up()
        shop.create_key(shop.first)
        shop.till.enter_context(shop.selling())
        shop.doomed = shop.call("POST", "/users", {"name": "Ada", "email": "ada@example.com"})
        yield shop


def await_copying(shop):
    shop.await_step(GrowthStep.FACTOR_2)
    shop.wait(lambda: "Performing streaming repair" in shop.first.read_node_log()[-20_000:], "rows are copied")


def restart(computer):
    computer.kill()
    computer.start()


def test_the_loss_of_a_waiting_machine_harms_nothing(shop):
    shop.join(shop.lost, shop.invite(shop.first))
    shop.wait(lambda: shop.summarize(shop.first) == (2, 2, 0), "the second machine waits")
    restart(shop.first)
    shop.await_store(shop.first)
    shop.await_sales()
    with shop.without_failure():
        shop.lost.kill()
        shop.wait(lambda: shop.summarize(shop.first) == (2, 1, 0), "the loss is seen")
        shop.first.type("backup", shop.first.folder / "while-waiting")
        shop.join(shop.second, shop.invite(shop.first, "--replace", "2"))
        shop.join(shop.third, shop.invite(shop.first))


def test_a_machine_dies_while_it_joins(shop):
    with shop.without_failure():
        shop.wait(lambda: "JOINING: sleeping" in shop.second.read_node_log(), "it joins")
        shop.second.kill()
        shop.await_step(GrowthStep.WAITING)
    shop.second.start()


def test_the_first_machine_dies_while_the_others_join(shop):
    shop.await_step(GrowthStep.JOINING)
    shop.wait(
        lambda: shop.second.membership["node_serial"] == shop.second.membership["roster"]["members"][1]["serial"],
        "one has joined",
    )
    restart(shop.first)
    shop.await_step(GrowthStep.WAITING)
    shop.await_sales()


def test_the_second_machine_dies_at_factor_2_and_the_first_goes_back_alone(shop):
    await_copying(shop)
    shop.second.kill()
    shop.await_step(GrowthStep.WAITING)
    shop.await_sales()
    assert shop.server.send("DELETE", f"/users/{shop.doomed['user_id']}").status == 204
    shop.wait(lambda: shop.first.type("cluster", "status").count("dc1/rack1") == 1, "the other nodes are removed")
    with shop.without_failure():
        shop.first.type("backup", shop.first.folder / "after-going-back")
    shop.second.start()


def test_the_first_machine_dies_at_factor_2(shop):
    await_copying(shop)
    restart(shop.first)
    shop.await_step(GrowthStep.WAITING)
    shop.await_sales()


def test_the_first_machine_dies_as_soon_as_it_has_recorded_factor_3(shop):
    shop.await_step(GrowthStep.FACTOR_3)
    restart(shop.first)
    shop.await_store(shop.first)
    shop.await_sales()
    assert shop.first.step != GrowthStep.WAITING


def test_a_machine_dies_at_factor_3_and_the_shop_sells_on(shop):
    assert shop.first.step == GrowthStep.FACTOR_3
    with shop.without_failure():
        shop.second.kill()
        shop.wait(lambda: shop.summarize(shop.first) == (3, 2, 0), "the loss is seen")
    shop.second.start()
    shop.await_protection(shop.first, shop.second, shop.third)
    assert shop.get(shop.second, f"/users/{shop.doomed['user_id']}")["status"] == 404


def test_the_two_others_have_every_acknowledged_order(shop):
    shop.target = shop.second
    shop.await_sales()
    shop.first.kill()
    shop.till.close()
    shop.require_clean_audit(shop.third)
