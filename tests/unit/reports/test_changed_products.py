"""The digest of the products hears of every change that the event feed does."""

from store_manager.models.intents import Scope
from store_manager.services.recovery import intent_kinds
from store_manager.services.reports import changed_products


def test_no_kind_of_change_passes_the_digest_by():
    assert set(changed_products.SCOPES) == set(intent_kinds.IN_FEED) - {Scope.CUSTOMER}
