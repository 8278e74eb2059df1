"""Asks where a guess would do harm: what a file is, what its price means, and whether it counts cases.

A supplier's list or an order has the columns of a catalogue. Read as one, it would replace the shop's prices and names.
"""

from __future__ import annotations

import re
from decimal import Decimal
from functools import cached_property
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Choice, Fault, Question
from store_manager.services.spreadsheets.formats.cells import is_empty
from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.layout import guesses, kinds
from store_manager.services.spreadsheets.layout.names import letter_of, read_header, words_of
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from store_manager.models.products import Product
    from store_manager.services.spreadsheets.formats.cells import Cell
    from store_manager.services.spreadsheets.layout.headers import HeaderRow
    from store_manager.services.spreadsheets.options import Target

MAX_LOOKED_UP = 5_000
"""In how many rows the codes are compared with the store, to tell that it knows none."""

DOCUMENT_KINDS = (kinds.HISTORY, kinds.DELIVERY, kinds.STOCK, kinds.PRODUCTS, kinds.COSTS)
"""What a file with the date or the number of an order can be."""

MIN_COMPARED = 3
"""With fewer known products, the store's prices tell nothing about a column."""

_DEEP_CUT, _NEAR_COST = Decimal("0.75"), Decimal("1.1")

_SELLING = re.compile(
    r"\b(sell|selling|sales?|retail|our|regular|final|shelf|web|vente|venta|venda|vendita|pub+lico?|pvp?|vk|jual|ttc)\b"
    r"|verk(auf|oop)"
)
_TRADE = re.compile(
    r"\b(wholesale|trade|dealer|distributor|reseller|grossiste|revendeur|mayorista|atacado|handler\w*"
    r"|(supplier|vendor)( s)? price|(tarifs?|prix) fournisseur|purchase order|bon de (commande|livraison))"
)
_TERMS = re.compile(
    r"\b(lead (time|days)|leadtime|moq|min(imum)? order|order multiple|delai|minimum de commande|pedido minimo"
    r"|lieferzeit|mindestbestell|mindestabnahme)|^map( price)?$"
)
_ORDERED = re.compile(
    r"((qty|quantity|units) )?(ordered|sold|expected|invoiced)|(order|ordered|sold) (qty|quantity)"
    r"|(qte|quantite) (commandee|vendue|facturee)"
)
_DOCUMENT = re.compile(
    r"(po|purchase order|supply order|delivery|delivery note)( (no|number|id|ref|reference|date))|po|purchase order"
    r"|customer( id| name)?|payment( method| type)?|(line|extended|ext) (total|price|cost|amount)"
)
_DAY = re.compile("fecha|data|datum|tanggal|(purchase|ship|due|received) date|date (received|delivered|purchased)")
_SUPPLIER = re.compile("(supplier|vendor|fournisseur|proveedor|fornecedor|lieferant)( (id|name|code|no))?")
_TOTAL = re.compile(r"\b(total|amount|montant|importe|betrag)\b")
_PIECES = re.compile(r"\b(units?|each|pieces?|pcs|item|bottles?|unites?|unitaire|pu|unitario|unidad(es)?)\b|stuck|stuk")

_OF_A_SHOP = frozenset({"low_stock_at", "location", "sale_price", "tracked"})
"""Only a shop's own file has these fields, so its lead times and case sizes prove nothing."""


class Questions:
    """The questions about one file. `declared` are the fields that the user or a recognised program has declared."""

    def __init__(
        self,
        header: HeaderRow,
        fields: dict[str, list[int]],
        declared: set[str],
        decided: Iterable[int],
        target: Target,
    ) -> None:
        self._decided = decided
        """The columns that the user has assigned or left out."""
        self._header, self._fields, self._declared, self._target = header, fields, declared, target
        self._words = [words_of(name) for name in header.names]

    def find_kind(self, given: str | None, *, is_export: bool, is_recalled: bool) -> kinds.Kind:
        """Return what the file is. Raises Question. The export of a recognised program means what that declares.

        A kind that is recalled from an earlier file says nothing about the prices of this one.
        """
        orders = {value for column in self._fields.get("order", ())[:1] for value in self._header.values_of(column)}
        try:
            kind = (
                kinds.KINDS[given]
                if given
                else kinds.find_kind(self._fields.keys(), orders=len(orders), has_pictures=self._has_pictures)
            )
        except Fault:
            return self._find_kind_with_quantity()
        if is_export:
            return kind
        if not given and kind.name == kinds.CUSTOMERS and (suppliers := self._matching(_SUPPLIER, whole=True)):
            choices = [Choice("as_contacts", kinds.CUSTOMERS)]
            raise Question("unclear_kind", choices, sentence="of_suppliers", columns=self._header.describe(*suppliers))
        if kind.name in (kinds.PRODUCTS, kinds.PRICES):
            if not given and self._is_document():
                raise self._kind_question(DOCUMENT_KINDS)
            self._require_clear_price(None, is_cut=(is_recalled or not given) and self._cuts_most_prices())
        if not given and kind.name in (kinds.PRODUCTS, kinds.STOCK) and self._has_only_costs():
            return self._find_kind_with_costs(kind)
        if not given and kind.name == kinds.PRODUCTS and self._has_trade_price() and self._renames_most():
            raise kind_question([kinds.COSTS, kinds.PRODUCTS])
        if not given and kind.name == kinds.PRODUCTS and self._has_no_sign_of_goods():
            raise kind_question([kinds.PRODUCTS, kinds.SUPPLIERS, kinds.CUSTOMERS])
        return kind

    def _has_no_sign_of_goods(self) -> bool:
        """Tell whether a list of names has no code, amount or stock, but has texts that no product keeps."""
        goods = {"sku", "barcode", "handle", "price", "cost", "on_hand", "quantity"}
        if "name" not in self._fields or self._fields.keys() & goods or self._has_pictures:
            return False
        read = {*self._decided, *(column for columns in self._fields.values() for column in columns)}
        others = {
            one: values
            for one in range(len(self._words))
            if one not in read and (values := self._header.values_of(one))
        }
        amounts = [one for one, values in others.items() if guesses.are_amounts(values)]
        return bool(others) and all(_SUPPLIER.fullmatch(self._words[one]) for one in amounts)

    def _find_kind_with_quantity(self) -> kinds.Kind:
        """Return the kind of a file whose quantity may be a count, a delivery, a sale or a minimum order."""
        if "price" in self._fields and ("sold_at" in self._fields or self._is_document()):
            raise self._kind_question(DOCUMENT_KINDS)
        if "price" not in self._fields:
            raise self._kind_question([kinds.STOCK, kinds.DELIVERY])
        if self._matching(_TERMS):
            self._require_clear_price(kinds.PRODUCTS)
        is_plain = read_header(self._header.names[self._fields["price"][0]]).field == "price"
        may_be_invoice = not is_plain or self._matching(_TOTAL) or self._find_sign_of_cost()
        if "name" in self._fields and not may_be_invoice and len(self._filled("sku")) <= 1 and self._knows_none():
            return kinds.KINDS[kinds.PRODUCTS]  # only a product that exists can be counted or delivered
        raise self._kind_question([kinds.STOCK, kinds.DELIVERY, kinds.PRODUCTS])

    def _kind_question(self, names: Sequence[str]) -> Question:
        if self._filled("cost", "case_cost") or self._find_sign_of_cost():
            names = list(dict.fromkeys([*names, kinds.COSTS]))
        ordered = [] if "quantity" in self._fields else self._matching(_ORDERED, whole=True)[:1]
        return kind_question(names, assign_columns(ordered, "quantity"))

    def _is_document(self) -> bool:
        """Tell whether the rows may be those of orders, invoices or sales."""
        if self._filled("order"):
            return True
        if self._fields.keys() & {"on_hand", "low_stock_at"}:
            return False
        names = [value for column in self._filled("name")[:1] for value in self._header.values_of(column)]
        is_dated = self._filled("sold_at") or self._matching(_DAY, whole=True)
        if is_dated and ("quantity" in self._fields or 2 * len(set(names)) < len(names)):
            return True
        if "quantity" in self._fields and "category" not in self._fields and self._matching(_TOTAL):
            return True
        return bool(self._matching(_DOCUMENT, whole=True) or self._matching(_ORDERED, whole=True))

    def _require_clear_price(self, kind: str | None, *, is_cut: bool = False) -> None:
        """Ask if the price may be the cost. `kind` is what the file is if it is not."""
        sign = self._find_sign_of_cost()
        if not (sign or is_cut):
            return
        [price], advised = self._filled("price"), self._filled("advised_price")[:1]
        values = {"columns": self._header.describe(price), "sign": sign}
        choices = [
            Choice("as_costs", kinds.COSTS),
            Choice("price_is_price", kind, assign_columns([price], "price"), values),
        ]
        if advised:
            columns = assign_columns([price], "cost") | assign_columns(advised, "price")
            columns |= assign_columns(self._filled("on_hand", "quantity"), "")  # that stock is the supplier's
            choices.append(
                Choice("price_is_cost", kinds.PRODUCTS, columns, values | {"advised": self._header.describe(*advised)})
            )
        raise Question("unclear_price", choices, sentence="" if sign else "prices_cut", **values)

    def _cuts_most_prices(self) -> bool:
        """Tell whether most known products would get a far lower price, which is their cost or has a new name."""
        if (price := self._find_plain_price()) is None:
            return False
        cuts = [self._is_cut(cells, price, product) for cells, product in self._known if price < len(cells)]
        return len(cuts) >= MIN_COMPARED and 3 * sum(cuts) > 2 * len(cuts)

    def _is_cut(self, cells: list[Cell], price: int, product: Product) -> bool:
        amount = guesses.estimate_amount(cells[price])
        is_cost = self._target.shows_costs and amount <= (product.cost or 0) * _NEAR_COST
        return 0 < amount <= product.price * _DEEP_CUT and (is_cost or self._renames(cells, product))

    def _find_plain_price(self) -> int | None:
        """Return the only price, if nothing says that it is the selling price."""
        prices = self._filled("price")
        if len(prices) != 1 or "price" in self._declared or self._filled("cost") or self._is_selling(prices[0]):
            return None
        return prices[0]

    def _find_sign_of_cost(self) -> str:
        """Return what suggests that the only price is what the shop pays, as messages name it; or an empty text."""
        if (price := self._find_plain_price()) is None:
            return ""
        advised = [one for one in self._filled("advised_price") if self._is_above(one, price)]
        return self._header.describe(*advised) or self._find_sign_of_supplier()

    def _is_selling(self, column: int) -> bool:
        return is_selling(self._header.names[column])

    def _is_above(self, advised: int, price: int) -> bool:
        """Tell whether most advised prices are higher. An MRP is a legal limit, which shops list themselves."""
        rows = [cells for cells in self._header.sample if len(cells) > max(advised, price)]
        pairs = [(guesses.estimate_amount(cells[advised]), guesses.estimate_amount(cells[price])) for cells in rows]
        higher = [one > other for one, other in pairs if one]
        return self._words[advised] != "mrp" and 2 * sum(higher) > len(higher)

    def _find_sign_of_supplier(self) -> str:
        if _TRADE.search(fold_name(self._header.title)):
            return f"“{self._header.title}”"
        if (self._has_pictures and self._filled("price")) or self._fields.keys() & _OF_A_SHOP:
            return ""
        columns = [*self._matching(_TERMS), *self._filled("case_size", "case_cost")]
        if _SUPPLIER.fullmatch(self._words[0]) and not self._fields.keys() & {"category", "on_hand"}:
            columns.insert(0, 0)  # the rows are offers, by supplier
        return self._header.describe(*columns or ([] if "sku" in self._fields else self._filled("supplier_sku")))

    def _has_only_costs(self) -> bool:
        prices = [read_header(self._header.names[one]).field for one in self._filled("price")]
        is_advised = "price" not in self._declared and set(prices) == {"advised_price"}
        return bool(self._filled("cost", "case_cost")) and (is_advised or not prices)

    def _find_kind_with_costs(self, kind: kinds.Kind) -> kinds.Kind:
        """Return the kind of a file that has costs, and no selling price of the shop."""
        is_supplier_s = bool(self._has_trade_price() or self._filled("price") or self._find_sign_of_supplier())
        if not self._filled("name", "description", "price", "on_hand"):
            if self._has_offers():
                raise kind_question([kinds.SUPPLIERS, kinds.COSTS])
            return kinds.KINDS[kinds.COSTS] if is_supplier_s or "sku" not in self._fields else kind
        renames = kind.name == kinds.PRODUCTS and any(self._renames(*pair) for pair in self._known)
        if renames or (is_supplier_s and (self._known or kind.name == kinds.STOCK)):
            raise kind_question([kinds.COSTS, kind.name])
        return kind

    def _has_offers(self) -> bool:
        """Tell whether a list of costs names several suppliers, with their terms or with rival offers."""
        codes = [value for column in self._filled("sku", "barcode")[:1] for value in self._header.values_of(column)]
        suppliers = {value for column in self._filled("supplier")[:1] for value in self._header.values_of(column)}
        return bool(len(suppliers) > 1 and (self._matching(_TERMS) or len(set(codes)) < len(codes)))

    def _has_trade_price(self) -> bool:
        return any(_TRADE.search(self._words[column]) for column in self._filled("cost"))

    def _renames(self, cells: list[Cell], product: Product) -> bool:
        names = [
            cell
            for one in self._fields.get("name", self._fields.get("description", []))[:1]
            for cell in cells[one : one + 1]
        ]
        return any(not is_empty(name) and normalize_code(str(name)) != normalize_code(product.name) for name in names)

    def _renames_most(self) -> bool:
        return 2 * sum(self._renames(*pair) for pair in self._known) > len(self._known)

    def may_be_costs(self) -> bool:
        """Tell whether a file with several prices could change the costs of the store's products."""
        return not self._filled("cost") and bool(self.find_costs() and self._known)

    def find_costs(self) -> list[int]:
        """Return the columns that may be the cost, in a file that is known to come from a supplier."""
        prices = self._filled("price", "unit_price")
        return self._filled("cost") or [one for one in prices if not self._is_selling(one)]

    def require_clear_cases(self, field: str, of_cases: str) -> None:
        """Ask whether a quantity or a cost is that of pieces or of cases, if the file has cases and does not say."""
        sizes = [value for column in self._filled("case_size") for value in self._header.values_of(column)]
        if (
            field not in self._fields
            or field in self._declared
            or all(guesses.estimate_amount(one) <= 1 for one in sizes)
        ):
            return
        column = self._fields[field][0]
        if not names_pieces(self._header.names[column]) and not self._filled("unit", of_cases):
            values = {"columns": self._header.describe(column)}
            choices = [Choice(f"is_{one}", None, assign_columns([column], one), values) for one in (field, of_cases)]
            raise Question("unclear_cases", choices, **values)

    def count_known(self, column: int) -> int:
        """Return how many products of the store a column names by their SKU."""
        return len({product.sku for _, product in self._find_known([column], self._header.sample)})

    def _knows_none(self) -> bool:
        rows = self._header.read_rows(MAX_LOOKED_UP)
        return not any(self._find_known(self._filled("sku", "barcode"), list(rows)))

    def _find_known(self, columns: list[int], rows: list[list[Cell]]) -> Iterable[tuple[list[Cell], Product]]:
        for column in columns:
            key = "barcode" if column in self._fields.get("barcode", ()) else "sku"
            filled = [cells for cells in rows if column < len(cells) and not is_empty(cells[column])]
            found = self._target.find_products([{key: guesses.estimate_code(cells[column])} for cells in filled])
            yield from ((cells, product) for cells, product in zip(filled, found, strict=True) if product)

    @cached_property
    def _known(self) -> list[tuple[list[Cell], Product]]:
        """The products of the sample that the store has, each with its row."""
        found = self._find_known(
            self._filled("sku", "barcode", "supplier_sku") or self._filled("id"), self._header.sample
        )
        return list({product.sku: (cells, product) for cells, product in found}.values())

    @cached_property
    def _has_pictures(self) -> bool:
        return any(map(guesses.PICTURE.search, self._words))

    def _filled(self, *fields: str) -> list[int]:
        return [one for field in fields for one in self._fields.get(field, ()) if self._header.values_of(one)]

    def _matching(self, pattern: re.Pattern[str], *, whole: bool = False) -> list[int]:
        matches = pattern.fullmatch if whole else pattern.search
        return [one for one, words in enumerate(self._words) if matches(words) and self._header.values_of(one)]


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


def column_question(header: HeaderRow, reason: str, field: str, columns: list[int], *, or_costs: bool) -> Question:
    """Return the question which of these columns is a field."""
    choices = [
        Choice("is_field", None, assign_columns([one], field), {"columns": header.describe(one), "field": field})
        for one in columns
    ]
    choices += [Choice("as_costs", kinds.COSTS)] if or_costs else []
    return Question(reason, choices, columns=header.describe(*columns), field=field)


def assign_columns(columns: Iterable[int], field: str) -> dict[str, str]:
    """Return the answer that gives these columns a field."""
    return {f"@{letter_of(column)}": field for column in columns}
