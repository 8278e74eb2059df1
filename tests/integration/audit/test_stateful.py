"""A dishonest clerk can give nothing away, and the store agrees with an in-memory model over random requests.

`make drill DRILLS=stateful` is the long form.
"""

import pytest

from store_manager.app import create_app, roles_of
from tests.support.audits import find_wrong
from tests.support.keyspaces import own_keyspace, used
from tests.support.stateful import clerk, machine


@pytest.fixture(scope="module")
def own(database, settings, cassandra):
    with own_keyspace(database, settings, kept=cassandra.temporary) as own:
        yield own


def test_a_clerk_who_uses_every_call_of_the_role_can_give_nothing_away(own, database):
    with used(own):
        calls, routes = clerk.run(own, database), clerk.list_routes(create_app(own, database))
    reads = {name for name, (method, _) in routes.items() if method == "GET"}
    assert roles_of(own)["clerk"] - reads - calls == clerk.MOVES_NOTHING


def test_the_store_agrees_with_the_model_and_the_audit_is_clean(own, database):
    with used(own):
        results = machine.run(own, database, seed=3)  # with this seed, every action succeeds at least once
        assert find_wrong() == []
    assert {name for name, code in results if not code} == {method.__name__ for method, _ in machine.ACTIONS}
    assert len({name for name, code in results if code == "CRASH"}) == 3
    seen = {name for name, code in results if code == "SEEN"}
    assert seen == {"a promotion", "earned", "spent", "refunded", "taken_back"}
