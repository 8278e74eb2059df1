"""A store of each released format is upgraded, and nothing in it is lost or changed."""

from tests.support.audits import find_wrong
from tests.support.formats import frozen_stores
from tests.support.formats.checks import Clerk, assert_keys_replay, assert_shown_as_before, each_store, send
from tests.support.formats.comparisons import list_differences
from tests.support.formats.opening import opening_time, operating


def assert_old_page_delivers_once(client, store):
    """The page may deliver its sales before it reloads, and again if the responses are lost."""
    for request in store.till["requests"]:
        assert send(client, request).status_code == request["status"]
    assert list_differences(client, store, store.till["orders"]) == []
    for request in store.till["requests"]:
        assert send(client, request).headers["Idempotency-Replayed"] == "true"
    assert Clerk(client, store).stock_of("TILL") == (50 - 3, 0)


@each_store()
def test_an_upgraded_store_shows_what_its_release_showed_and_goes_on_selling(name, cassandra, travel):
    store = frozen_stores.read(name)
    with operating(cassandra) as operator:
        operator.load(store)
        operator.upgrade(store)
        with operator.serving() as app:
            client = app.test_client()
            travel.to(opening_time(store))
            assert_shown_as_before(client, store)
            if store.till:
                assert_old_page_delivers_once(client, store)
            assert_keys_replay(client, store)

            travel.by(minutes=1)
            clerk = Clerk(client, store)
            clerk.assert_new_indexes_have_old_rows()
            clerk.assert_low_stock_warns_as_before()
            clerk.assert_twins_are_told_apart()
            clerk.assert_batches_are_undone()
            clerk.assert_old_orders_go_on()
            clerk.assert_it_sells_and_takes_back()
            assert find_wrong() == []
