"""When a node's files are cleared of erased customers. The erasures are real, and the node only records its calls."""

from datetime import timedelta
from unittest.mock import call, create_autospec
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.maintenance import erased_files
from store_manager.maintenance.cluster.errors import ManagementError
from store_manager.maintenance.cluster.management import Management
from store_manager.models import MODELS


@pytest.fixture
def node():
    return create_autospec(Management, instance=True, host_id=uuid4())


def erase_customer(api):
    api.request("DELETE", f"/users/{api.call('POST', '/users', name='Erased')['user_id']}")


def purge(node, now):
    node.reset_mock()
    erased_files.purge_if_due(node, "shop", now)
    return node.mock_calls


def test_the_tables_are_compacted_once_when_the_tombstones_of_an_erasure_have_expired(api, node):
    erase_customer(api)
    purge(node, clocks.now() + erased_files.PURGE_AFTER)  # for the erasures of other tests too
    before = clocks.now()
    erase_customer(api)
    assert purge(node, before + erased_files.PURGE_AFTER) == []

    calls = purge(node, before + timedelta(days=11))
    assert calls[0] == call.flush_all()
    for table in ("users", "claims", "search_terms", "mails", "order_addresses"):
        assert call.compact("shop", table) in calls
    assert call.compact("shop", "orders") not in calls
    assert purge(node, before + timedelta(days=12)) == []


def test_every_compacted_table_exists():
    assert set(erased_files.TABLES) <= {model.__table_name__ for model in MODELS}


def test_a_compaction_that_failed_is_repeated(api, node):
    erase_customer(api)
    later = clocks.now() + timedelta(days=11)
    node.compact.side_effect = ManagementError("The disk is full.")
    with pytest.raises(ManagementError):
        purge(node, later)
    node.compact.side_effect = None
    assert call.compact("shop", "users") in purge(node, later)
