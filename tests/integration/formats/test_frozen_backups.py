"""The backup of each release is restored, and nothing in it is lost or changed."""

import pytest

from tests.support.audits import find_wrong
from tests.support.formats import frozen_stores
from tests.support.formats.checks import Clerk, assert_keys_replay, assert_shown_as_before, each_store
from tests.support.formats.opening import opening_time, operating


@pytest.fixture(scope="module")
def operator(cassandra):
    """All restores use one keyspace, because its tables take longer than a restore."""
    with operating(cassandra) as shared:
        yield shared


@each_store(lambda history: history.has_backup)
def test_a_restored_store_shows_what_its_release_showed_and_goes_on_selling(name, operator, travel, tmp_path):
    store = frozen_stores.read(name)
    operator.restore(store, tmp_path)
    with operator.serving() as app:
        client = app.test_client()
        travel.to(opening_time(store))
        assert_shown_as_before(client, store)
        assert_keys_replay(client, store)

        travel.by(minutes=1)
        clerk = Clerk(client, store)
        clerk.assert_new_indexes_have_old_rows()
        clerk.assert_low_stock_warns_as_before()
        clerk.assert_batches_are_undone()
        clerk.assert_it_sells_and_takes_back()
        assert find_wrong() == []
