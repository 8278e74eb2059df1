"""Recovery, the feed and backups know every kind of intent."""

from store_manager.maintenance.backups.incremental_copy import REPLACED
from store_manager.models.intents import Scope
from store_manager.services.recovery.intent_kinds import KINDS


def test_every_scope_is_declared():
    assert set(KINDS) == set(Scope)


def test_increments_follow_every_table_that_an_intent_names():
    assert {kind.table for kind in KINDS.values()} <= {*REPLACED, None}
