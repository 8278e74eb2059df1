"""The questions that several steps ask about a file, and the words in a header that make them needless."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Choice, Question
from store_manager.services.spreadsheets.layout import kinds
from store_manager.services.spreadsheets.layout.names import letter_of, read_header, words_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from store_manager.services.spreadsheets.layout.headers import HeaderRow

DOCUMENT_KINDS = (kinds.HISTORY, kinds.DELIVERY, kinds.STOCK, kinds.PRODUCTS, kinds.COSTS)
"""What a file with the date or the number of an order can be."""

_SELLING = re.compile(
    r"\b(sell|selling|sales?|retail|our|regular|final|shelf|web|vente|venta|venda|vendita|pub+lico?|pvp?|vk|jual|ttc)\b"
    r"|verk(auf|oop)"
)
_PIECES = re.compile(r"\b(units?|each|pieces?|pcs|item|bottles?|unites?|unitaire|pu|unitario|unidad(es)?)\b|stuck|stuk")


def is_selling(header: str) -> bool:
    """Tell whether the name of a price says that customers pay it."""
    said = read_header(header)
    return bool(said.field == "advised_price" or said.includes_tax or _SELLING.search(words_of(header)))


def names_pieces(header: str) -> bool:
    """Tell whether the name of a quantity or a cost says that it is about single pieces."""
    return bool(_PIECES.search(words_of(header)))


def kind_question(names: Sequence[str], of_orders: dict[str, str] | None = None) -> Question:
    """Return the question which of these kinds a file is. `of_orders` assigns columns in a sale or a delivery."""
    columns = dict.fromkeys((kinds.HISTORY, kinds.DELIVERY), of_orders or {})
    choices = [Choice(f"as_{name}", name, columns.get(name, {})) for name in names]
    return Question("unclear_kind", choices)


def column_question(header: HeaderRow, field: str, columns: list[int], *, or_costs: bool = False) -> Question:
    """Return the question which of these columns is a field. `or_costs` offers to read the file as a list of costs."""
    choices = [
        Choice("is_field", None, assign_columns([column], field), {"columns": header.describe(column), "field": field})
        for column in columns
    ]
    if or_costs:
        choices.append(Choice("as_costs", kinds.COSTS))
    have_same_name = len({header.folded[column] for column in columns}) == 1
    reason = "same_column" if have_same_name else "unclear_column"
    return Question(reason, choices, columns=header.describe(*columns), field=field)


def assign_columns(columns: Iterable[int], field: str) -> dict[str, str]:
    """Return the answer that gives these columns a field."""
    return {f"@{letter_of(column)}": field for column in columns}
