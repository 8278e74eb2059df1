"""The till's main tests in Firefox and in WebKit. Those that need Chromium's own protocol are left out."""

import pytest

from tests.browser.test_till import (  # noqa: F401
    test_200_scans_without_a_pause_all_arrive_on_a_slow_line,
    test_a_clerk_scans_and_takes_a_card_without_a_mouse,
    test_a_gift_card_is_sold_and_spent_and_store_credit_pays_the_rest,
    test_a_parked_sale_survives_a_reload_and_emptying_asks_first,
    test_a_part_that_a_card_has_paid_survives_a_reload,
    test_a_price_that_changes_while_the_customer_pays_is_not_booked_unseen,
    test_a_service_and_a_variant_are_sold_from_tiles,
    test_cash_is_rounded_and_the_change_is_shown,
    test_discounts_are_booked_as_the_basket_shows_them,
    test_goods_are_sold_by_weight_and_by_scale_label,
)
from tests.browser.test_till_grid import (  # noqa: F401
    aisle,
    test_a_family_is_one_tile_and_its_variants_are_buttons_also_after_a_search,
    test_a_manager_arranges_the_favourites_by_taps_and_keys_for_all_tills,
    test_a_tile_is_sold_by_card_in_three_taps_on_a_phone_and_keeps_its_place,
    test_no_tile_moves_whatever_appears,
)
from tests.browser.test_till_offline import (  # noqa: F401
    test_a_lost_response_and_a_second_tab_book_a_sale_once,
    test_a_sale_waits_for_a_sign_in_and_says_so,
)
from tests.browser.test_till_rewards import (  # noqa: F401
    tea,
    test_an_offline_till_gives_promotions_and_points_and_follows_the_end_of_a_promotion,
    test_the_till_applies_promotions_and_codes_and_tells_when_they_change,
)
from tests.support.browser import firefox, webkit


@pytest.fixture(params=[firefox, webkit], ids=["firefox", "webkit"])
def page(request, site, monkeypatch):
    monkeypatch.setattr(site.line, "saves_downloads", False)  # with the real service worker
    with request.param.visiting(site) as visitor:
        yield visitor
        site.line.mend()
        site.remove_keys()
