"""Checks lines as the endpoints of `/batches` do, for the readers of spreadsheets and for the command line."""

from __future__ import annotations

import json
import re
from decimal import Decimal
from typing import TYPE_CHECKING, Any

import orjson

from store_manager.controllers.batches.batch_inputs import (
    ADJUSTMENT_BATCH,
    BALANCE_BATCH,
    COUNT_BATCH,
    CUSTOMER_BATCH,
    HISTORY_BATCH,
    PRICE_BATCH,
    PRODUCT_BATCH,
)
from store_manager.controllers.batches.purchasing import ARRIVAL_BATCH, PURCHASE_BATCH, SUPPLIER_BATCH
from store_manager.models.batches import (
    ADJUSTMENTS,
    ARRIVALS,
    BALANCES,
    COUNTS,
    CUSTOMERS,
    HISTORY,
    PRICES,
    PRODUCTS,
    PURCHASES,
    SUPPLIERS,
)

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.errors import FieldError
    from store_manager.http.representations import Input

BODIES: dict[str, Input] = {
    PRODUCTS: PRODUCT_BATCH,
    HISTORY: HISTORY_BATCH,
    PRICES: PRICE_BATCH,
    ADJUSTMENTS: ADJUSTMENT_BATCH,
    COUNTS: COUNT_BATCH,
    CUSTOMERS: CUSTOMER_BATCH,
    BALANCES: BALANCE_BATCH,
    SUPPLIERS: SUPPLIER_BATCH,
    PURCHASES: PURCHASE_BATCH,
    ARRIVALS: ARRIVAL_BATCH,
}
"""What each call of `/batches` takes."""

_EXACT_JSON = json.JSONDecoder(parse_float=Decimal)


def check_line(batch: str, values: dict[str, Any]) -> Iterator[tuple[str, str]]:
    """Yield what such a batch refuses of a line: the names of the values, and why."""
    errors: list[FieldError] = []
    BODIES[batch].read(_body_of([values]), errors)
    for error in errors:
        yield (
            re.split(r"[.\[]", error.param.removeprefix("lines[0]").removeprefix(".").removeprefix("items[0]."))[0],
            error.message,
        )


def read_lines(batch: str, lines: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return checked lines as the services take them."""
    values: list[dict[str, Any]] = BODIES[batch].read(_body_of(lines), [])["lines"]
    return values


def _body_of(lines: list[dict[str, Any]]) -> Any:
    """Return lines as they would arrive in a request, whose numbers are exact."""
    return _EXACT_JSON.decode(orjson.dumps({"lines": lines}).decode())
