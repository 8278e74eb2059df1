"""The store agrees with an in-memory model over random requests. `make drill DRILLS=stateful` is the long form."""

from tests.support.audits import find_wrong
from tests.support.keyspaces import own_keyspace, used
from tests.support.stateful import machine


def test_the_store_agrees_with_the_model_and_the_audit_is_clean(database, settings, cassandra):
    with own_keyspace(database, settings, kept=cassandra.temporary) as own, used(own):
        results = machine.run(own, database)
        assert find_wrong() == []
    assert {name for name, code in results if not code} == {method.__name__ for method, _ in machine.ACTIONS}
