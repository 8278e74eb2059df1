"""A dishonest clerk can give nothing away, and the store agrees with an in-memory model over random requests.

`make drill DRILLS=stateful` is the long form.
"""

from collections import Counter

import pytest

from store_manager.app import create_app, roles_of
from tests.support.audits import find_wrong
from tests.support.database.keyspaces import own_keyspace, used
from tests.support.increments import Chain
from tests.support.shop import shops
from tests.support.stateful import clerk, machine

LEADS_TO = {
    "find_lost_goods": ("transfer", "close_a_document"),
    **dict.fromkeys(("ask_for_a_replacement", "return_to_the_supplier"), ("buy", "receive_a_purchase")),
    "crash in complete_sale": ("sell",),
    **dict.fromkeys(("spent", "refunded", "taken_back"), ("sell", "take_back")),
    **dict.fromkeys(("hand_over", "give_up"), ("place", "pay")),
    **dict.fromkeys(("pay_debt", "write_off_debt"), ("set_limit", "sell_on_account")),
}
"""The actions that something rare needs first."""


@pytest.fixture(scope="module")
def own(database, settings, cassandra):
    with own_keyspace(database, settings, kept=cassandra.temporary) as own:
        yield own


def test_a_clerk_who_uses_every_call_of_the_role_can_give_nothing_away(own, database):
    with used(own):
        calls, routes = clerk.run(own, database), clerk.list_routes(create_app(own, database))
    reads = {name for name, (method, _) in routes.items() if method == "GET"}
    assert roles_of(own)["clerk"] - reads - calls == clerk.MOVES_NOTHING


def list_unseen(results):
    """Return the actions that never succeeded, and the kinds of orders and crashes that never came up."""
    wanted = {(method.__name__, None) for method, _ in machine.ACTIONS}
    wanted |= {(f"crash in {name}", "CRASH") for name in ("complete_sale", "move_stock", "mark_settled")}
    wanted |= {(name, "SEEN") for name in ("a promotion", "earned", "spent", "refunded", "taken_back")}
    return wanted - results.keys()


def test_the_store_agrees_with_the_model_and_the_audit_is_clean(own, database, tmp_path):
    with used(own):
        shops.new_product()  # a store without products gets no second backup
        results, chain = Counter(), Chain(database, own, tmp_path)
        for seed in range(3, 15):
            if seed < 6:
                assert chain.save() == (seed > 3)
            names = {name for name, _ in list_unseen(results)} if results else set()
            preferred = names.union(*(LEADS_TO.get(name, ()) for name in names))
            results += machine.run(own, database, shops=2, seed=seed, is_quick=True, preferred=preferred)
            if not list_unseen(results):
                break
        assert chain.compare() == {}
        assert find_wrong() == []
    assert not list_unseen(results)
