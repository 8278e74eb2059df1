"""Which nodes a sync waits for, and what it says of those that are away or have another schema."""

from __future__ import annotations

import time
from types import SimpleNamespace
from typing import TYPE_CHECKING, cast
from unittest.mock import Mock

import pytest

from store_manager.database.health import Health, NodeHealth
from store_manager.schema import agreements
from store_manager.schema.agreements import require_agreement, require_nodes
from store_manager.schema.errors import NodeAway, SchemaDisagreement
from store_manager.schema.steps import Step
from store_manager.schema.syncs import send

if TYPE_CHECKING:
    from store_manager.database.connections import Database

A, B = "10.0.0.1", "10.0.0.2"
STEP = Step("create table a", "CREATE TABLE s.a (b int PRIMARY KEY)", "there is none")


@pytest.fixture(autouse=True)
def _no_patience(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(agreements, "SILENCE_S", 0.0)
    monkeypatch.setattr(agreements, "POLL_S", 0.001)


@pytest.fixture
def pauses(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """Each wait between two looks at the nodes."""
    waited: list[float] = []
    monkeypatch.setattr(agreements, "time", SimpleNamespace(monotonic=time.monotonic, sleep=waited.append))
    return waited


def node(address: str, schema: str | None, *, up: bool = True) -> NodeHealth:
    return NodeHealth(address, "dc1", up, None if schema is None else 0.0, schema)


def cluster(*moments: tuple[NodeHealth, ...], agreement_s: float = 0.0) -> Database:
    """Return a database whose nodes say this, one moment after the other, and then the last for ever."""
    left = list(moments)
    database: Database = Mock()
    database.cluster.max_schema_agreement_wait = agreement_s
    database.cluster.metadata.all_hosts = list
    database.health = lambda: Health(left.pop(0) if len(left) > 1 else left[0])
    return database


def test_nodes_that_answer_are_waited_for_no_longer(pauses) -> None:
    require_nodes(cluster((node(A, "x"), node(B, "x"))))
    assert pauses == []


def test_a_node_that_is_silent_for_a_moment_is_waited_for(pauses, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(agreements, "SILENCE_S", 60.0)
    require_nodes(cluster((node(A, "x"), node(B, None)), (node(A, "x"), node(B, "x"))))
    assert len(pauses) == 1


def test_a_node_that_stays_silent_is_named_with_how_to_go_on_without_it() -> None:
    with pytest.raises(NodeAway, match=f"No response from {B}, so nothing more was run: .*--without {B}"):
        require_nodes(cluster((node(A, "x"), node(B, None, up=False))))


def test_a_node_that_is_known_to_be_gone_is_not_waited_for(pauses) -> None:
    require_nodes(cluster((node(A, "x"), node(B, None, up=False))), without=(B,))
    require_agreement(cluster((node(A, "x"), node(B, None, up=False))), without=(B,))
    assert pauses == []


def test_of_the_nodes_that_are_left_out_the_driver_gives_up_those_that_do_not_answer() -> None:
    database = cluster((node(A, "x"), node(B, None), node("10.0.0.3", "x")))
    require_nodes(database, without=(B, "10.0.0.3"))
    cast("Mock", database.mark_down).assert_called_once_with([B])
    require_nodes(cluster((node(A, "x"),)), without=(B,))


def test_nodes_that_agree_after_a_while_are_waited_for(pauses) -> None:
    require_agreement(cluster((node(A, "x"), node(B, "y")), (node(A, "y"), node(B, "y")), agreement_s=60.0))
    assert len(pauses) == 1


def test_nodes_that_do_not_agree_are_named_with_what_each_has() -> None:
    with pytest.raises(SchemaDisagreement, match=f"{A} has x, {B} has y"):
        require_agreement(cluster((node(A, "x"), node(B, "y"))))


def test_a_node_that_does_not_say_which_schema_it_has_does_not_agree() -> None:
    with pytest.raises(SchemaDisagreement, match=f"{B} does not respond"):
        require_agreement(cluster((node(A, "x"), node(B, None))))
    with pytest.raises(SchemaDisagreement, match=f"{A} does not respond"):
        require_agreement(cluster((node(A, None),)))


def test_a_step_is_done_once_each_node_says_that_it_has_it_whatever_they_have_heard_of_each_other() -> None:
    database = cluster((node(A, "y"), node(B, "y")))
    cast("Mock", database.raw).execute.return_value.response_future.is_schema_agreed = False
    send(database, STEP, coordinator=A)


def test_the_driver_does_not_wait_for_gossip_after_a_step_but_does_for_everyone_else() -> None:
    database = cluster((node(A, "y"), node(B, "y")), agreement_s=60.0)
    waits = []
    cast("Mock", database.raw).execute = lambda *_, **__: waits.append(database.cluster.max_schema_agreement_wait)
    send(database, STEP, coordinator=A)
    assert [*waits, database.cluster.max_schema_agreement_wait] == [0, 60.0]


def test_a_step_that_another_data_centre_has_not_heard_of_is_not_done() -> None:
    database = cluster((node(A, "y"), node(B, "y")))
    database.cluster.metadata.all_hosts = lambda: [SimpleNamespace(datacenter=name) for name in ("dc1", "dc2")]
    cast("Mock", database.cluster).control_connection.wait_for_schema_agreement.return_value = False
    with pytest.raises(SchemaDisagreement):
        send(database, STEP, coordinator=A)
