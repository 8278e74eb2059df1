"""Tills of version 1.5.0, whose pages stay open after an upgrade. They give an item the first promotion that fits.

Such a till would take a promotion by brand or tag for one on all goods, so it gets none. It can't follow
`TOTAL_CHANGED`, because it would compute its own total again and again.

    its request             status  what follows
    a sale with promotions  503     it sends an offline sale, which is booked as it was charged, and flagged
    any other               409     it shows the message, which asks the clerk to reload the page

A change of an order keeps `TOTAL_CHANGED`: there, the till asks the clerk about the store's total.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from flask import request

from store_manager.errors import Conflict, Contended, StoreError, TotalChanged
from store_manager.http import store_ids
from store_manager.services.shop import promotions

if TYPE_CHECKING:
    from collections.abc import Iterable

PRICING_HEADER, PRICING = "Till-Pricing", "facets"
"""Later pages send it with each request."""


def drop_unknown(listed: Iterable[promotions.Listed]) -> list[promotions.Listed]:
    """Return the promotions that the caller understands. A page names its store, and a program is no browser."""
    is_page = store_ids.HEADER in request.headers and request.user_agent.string.startswith("Mozilla/")
    if is_page and request.headers.get(PRICING_HEADER) != PRICING:
        return [one for one in listed if not promotions.names_brand_or_tag(one.promotion)]
    return list(listed)


def has_posted() -> bool:
    """Tell whether the page of such a till has posted this request. Only browsers send `Origin`."""
    headers = request.headers
    is_former_till = "Till-Records" in headers and "Origin" in headers and headers.get(PRICING_HEADER) != PRICING
    return is_former_till and request.method == "POST"


def send_as_charged_error() -> StoreError:
    """Return the error after which the till keeps a sale, and sends it with its own savings."""
    return Contended("This till computes other savings than the store. Send the sale again, with `sold_at`.")


def reword(error: TotalChanged) -> StoreError:
    """Return the refusal of another total in a form that its caller can follow."""
    if not has_posted():
        return error
    return Conflict(
        f"This page is from before the upgrade. Reload it, and try again: the total is now {error.details['total']}."
    )
