"""The till's main tests in Firefox. Those that need Chromium's own protocol are left out."""

import pytest

from tests.browser.test_till import (  # noqa: F401 - pytest collects them
    test_a_price_that_changes_while_the_customer_pays_is_not_booked_unseen,
    test_errand_18_discounts_are_booked_as_the_basket_shows_them,
    test_errand_26_a_clerk_scans_and_takes_a_card_without_a_mouse,
    test_errand_27_cash_is_rounded_and_the_change_is_shown,
)
from tests.support.firefox import visiting


@pytest.fixture
def page(site):
    with visiting(site) as visitor:
        yield visitor
        site.line.mend()
        site.remove_keys()
