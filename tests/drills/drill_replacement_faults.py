"""A machine stays away, the shop has a holiday, and a replacement is interrupted in several ways, while it sells.

The tests continue each other. The machines are on loopback.
"""

import json
import re
import shutil
import ssl
from contextlib import ExitStack, closing
from types import SimpleNamespace

import pytest
from cassandra import ConsistencyLevel
from cassandra.query import SimpleStatement

from store_manager.hosting.high_availability import absences
from store_manager.hosting.node.networked_node import MemberClient
from store_manager.hosting.node.nodes import CQL_PORT, DATA_CENTER
from store_manager.maintenance.cluster import management
from store_manager.maintenance.cluster.errors import ManagementError
from store_manager.maintenance.cluster.repairs import FULL_OPTIONS
from store_manager.services.system.machine_states import GrowthStep
from tests.support.hosting.grown_shop import Computer, opened

pytestmark = [pytest.mark.three_machines, pytest.mark.timeout(1800)]

KEYSPACE, THREE_WEEKS_S = "store_manager", 21 * 24 * 3600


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


def connect(computer):
    tls = ssl.create_default_context(cafile=computer.folder / ".lab/machines/nodes.crt")
    tls.load_cert_chain(computer.folder / ".lab/machines/machine.pem")
    node = SimpleNamespace(address=computer.address, cql_port=CQL_PORT, datacenter=DATA_CENTER, make_tls=lambda: tls)
    return closing(MemberClient(node))


def manage(*computers):
    texts = [(one.folder / ".lab/machines/connection.env").read_text() for one in computers]
    return management.connect([management.Endpoint.parse(re.search("JMX_HOSTS=(.*)", text)[1]) for text in texts])


def execute(shop, cql, level=ConsistencyLevel.ALL):
    """Return the first column of a statement about the table `{}`."""
    statement = SimpleStatement(cql.format(f"{KEYSPACE}.probes"), consistency_level=level)

    def send(session):
        return [{row[0] for row in session.execute(statement, timeout=60)}]

    with connect(shop.first) as client:
        return shop.wait(lambda: client._ask(send), cql)[0]


def list_behind(computer):
    return [number for number, one in enumerate(absences.parse(computer.membership), start=1) if one.is_behind]


def delete_without_third_machine(shop, name):
    shop.damaged.kill()
    shop.wait(lambda: list_behind(shop.first) == list_behind(shop.second) == [3], "the absence is recorded")
    execute(shop, f"DELETE FROM {{}} WHERE name = '{name}'", ConsistencyLevel.QUORUM)
    shop.await_sales(8)  # the grace period passes, and then a compaction forgets the deletion
    keyspace, tables = (KEYSPACE, "String"), (["probes"], "String[]")
    with manage(shop.first, shop.second) as nodes:
        for node in nodes:
            node._call(management.STORAGE, "forceKeyspaceFlush", keyspace, tables)
            node._call(management.STORAGE, "forceKeyspaceCompactionForPartitionKey", keyspace, (name, "String"), tables)


def test_a_repair_shows_its_progress_and_can_be_ended(shop):
    with connect(shop.second) as client, manage(shop.second) as (node,):

        def count():
            return shop.wait(lambda: client.read_ring(KEYSPACE), "the node responds").repair_messages

        before, messages = count(), node.repair(KEYSPACE, FULL_OPTIONS | {"primaryRange": "false"})
        next(messages)
        shop.wait(lambda: count() > before + 10, "the repair makes progress")
        node.end_repairs()
        with pytest.raises(ManagementError, match="failed"):
            list(messages)


@pytest.fixture(scope="module")
def short_grace_period(shop):
    """The machines count on ten days, and this table has one second."""
    execute(shop, "CREATE TABLE IF NOT EXISTS {} (name text PRIMARY KEY) WITH gc_grace_seconds = 1")
    for name in ("early", "late", "kept"):  # without any row left, a start would replay the deletions
        execute(shop, f"INSERT INTO {{}} (name) VALUES ('{name}')")


@pytest.mark.usefixtures("short_grace_period")
def test_a_short_absence_is_repaired_which_brings_a_row_back_after_its_grace_period(shop):
    delete_without_third_machine(shop, "early")
    shop.damaged.start()
    shop.wait(lambda: list_behind(shop.first) == list_behind(shop.second) == [], "the absence is repaired")
    assert execute(shop, "SELECT name FROM {}") == {"early", "late", "kept"}


@pytest.mark.usefixtures("short_grace_period")
def test_after_a_holiday_only_the_machine_that_went_off_first_is_refilled(shop):
    machines = shop.first, shop.second, shop.damaged
    delete_without_third_machine(shop, "late")
    for machine in machines:
        machine.kill()
    serials = [machine.membership["node_serial"] for machine in machines]
    for machine in machines:
        membership = machine.membership
        for record in membership["absences"]:
            record.update({name: max(record[name] - THREE_WEEKS_S, 0) for name in record if name.endswith("_s")})
        (machine.folder / ".lab/machines/membership.json").write_text(json.dumps(membership))
        machine.start()
    shop.await_step(GrowthStep.SURVIVORS)
    shop.await_sales()
    with shop.without_failure():
        shop.await_protection(*machines)
        assert execute(shop, "SELECT name FROM {}") - {"early"} == {"kept"}
        assert [machine.membership["node_serial"] in serials for machine in machines] == [True, True, False]
        assert len(list(shop.damaged.folder.glob(".lab/store-1/outdated-*/data/*/orders-*"))) == 1
    execute(shop, "DROP TABLE IF EXISTS {}")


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
        shop.await_step(GrowthStep.STREAMING)
    shop.wait(lambda: "JOINING: sleeping" in shop.third.read_node_log(), "it is about to stream")
    for machine in machines:
        machine.kill()
    for machine in machines:
        machine.start()
    shop.await_step(GrowthStep.SURVIVORS)
    shop.await_sales()
    with shop.without_failure():
        shop.await_protection(*machines)


def test_a_machine_that_was_away_is_repaired_although_another_is_dead(shop):
    shop.target = shop.second
    shop.await_sales()
    shop.third.kill()
    shop.wait(lambda: 3 in list_behind(shop.second), "the absence is recorded")
    shop.await_sales()
    shop.first.kill()
    shop.third.start()
    shop.wait(lambda: 3 not in list_behind(shop.second), "the absence is repaired")


def test_the_two_machines_have_every_acknowledged_order(shop):
    shop.await_sales()
    shop.till.close()
    shop.require_clean_audit(shop.third)
