"""Decides which column is which field.

The user's choice comes first, then the declaration of a recognised program, then the usual names, then the values.
Where two columns are equally likely, the file is refused with a question.
"""

from __future__ import annotations

import re
from functools import cached_property
from itertools import filterfalse
from typing import TYPE_CHECKING, Any, NamedTuple

from store_manager.services.spreadsheets.faults import Choice, Fault, Question
from store_manager.services.spreadsheets.formats.cells import Cell, is_empty
from store_manager.services.spreadsheets.formats.invoices import Invoice
from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.layout import balance_columns, guesses, kinds, programs, purchase_columns
from store_manager.services.spreadsheets.layout.fields import FIELDS
from store_manager.services.spreadsheets.layout.headers import original_headers
from store_manager.services.spreadsheets.layout.names import PRICES, letter_of, rate_in, read_header, words_of
from store_manager.services.spreadsheets.layout.own_exports import is_own_export
from store_manager.services.spreadsheets.layout.questions import Questions, column_question
from store_manager.services.spreadsheets.layout.sales_columns import recognise as recognise_sales
from store_manager.services.spreadsheets.options import ARRIVED, COMMAND_LIMITS
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.services.spreadsheets.layout.headers import HeaderRow
    from store_manager.services.spreadsheets.options import Hints, Target

MAX_SAMPLES, MAX_SAMPLE_LENGTH = 3, 40

SEVERAL = ("barcode", "option", "phone", "location", "has_tax")
"""The fields of which every column is read."""

CODES = ("sku", "id", "supplier_sku")
"""The fields that say whose codes a column has: the shop's or the supplier's."""

_OF_KNOWN_PRODUCTS = (kinds.PRICES, kinds.COSTS, kinds.STOCK, kinds.DELIVERY, kinds.PURCHASES)
"""The kinds of files that create no product."""

_OF_ITEMS = (kinds.COSTS, kinds.DELIVERY, kinds.PURCHASES)
"""The kinds of files whose description names an item, if nothing else does."""

_REQUIRED_IF_PRESENT = {
    kinds.HISTORY: (("order",), ("quantity",), ("sku", "id", "name")),
    kinds.PURCHASES: (("order",),),
}
"""By kind of file: each row must fill one field of a group, if the file has any of them."""

_OWN_NAMES = frozenset(
    {fold_name(name) for name, field in FIELDS.items() if field.names or name in kinds.PACK_FIELDS}
    | {"stock", "reference", "item number", "ean", "upc", "title", "retail price", "department"}
    | {"minimum stock", "reorder point", "ugs", "code article", "code barres", "gencod", "nom", "designation", "prix"}
    | {"prix de vente", "prix ttc", "categorie", "rayon", "stock minimum", "seuil d alerte", "descriptif"}
    | {"in stock", "on hand", "en stock", "inventaire", "quantite", "purchase price", "cout", "prix d achat", "vendor"}
    | {"fournisseur", "special price", "prix promo", "en promo", "sale start", "sale end", "debut promo", "fin promo"}
    | {"classe de taxe", "unite", "sold by weight", "vendu au poids", "track stock", "suivi du stock", "status"}
    | {"discontinued", "actif", "archive", "emplacement", "date du comptage", ""}
) - {"id", "handle", "pack", "cases", "case size", "case cost", "supplier sku"}
"""The names that the store writes, and those that the guide gives for a plain list of products."""

_PLAIN_DELIVERY = kinds.KINDS[kinds.DELIVERY]
_DESCRIPTION = re.compile("(description|designation) ")
_MODEL = re.compile("model(e|l|l?o)?")
_OF_PRODUCTS = re.compile(r"\b(variant|metafields|google|seo|price|incoming|committed|(un)?available)\b")
"""Words that are not in the name of a location."""
_TAX = re.compile("(tax|taxe|impuesto|imposto|imposta|steuer|pajak) ")
_PACK_SIZE = re.compile("^(net |pack )?(weight|size|volume|poids|contenance)")
_NOT_KEPT = re.compile(r"\b(weight|grams|poids|images?|photos?|tax|vat|tva|discount(value)?)\b")
_MAY_MATTER = {
    kinds.HISTORY: re.compile(r"\b(refund|rembours|return|retour|cancel|annul|void)"),
    kinds.COSTS: re.compile(r"^(price unit|per)$"),
    kinds.DELIVERY: re.compile(r"\b(reject|refus|damaged|return|back ?order|reliquat|cancel|annul)|^(price unit|per)$"),
    kinds.PURCHASES: re.compile(r"\b(return|back ?order|reliquat|cancel|annul)"),
}
"""By kind of file: the names of columns that may change its amounts or quantities, also without any number."""


def _list_samples(values: list[Cell], *, is_secret: bool) -> list[str]:
    texts = list(dict.fromkeys(" ".join(str(cell).split()) for cell in values))[:MAX_SAMPLES]
    if is_secret:
        return [f"{text[:2]}…" for text in texts]
    return [text if len(text) <= MAX_SAMPLE_LENGTH else f"{text[:MAX_SAMPLE_LENGTH]}…" for text in texts]


class Remembered(NamedTuple):
    """What people have said of these headers before: the kind that they confirmed, and the fields that they chose."""

    kind: str | None
    assigned: Mapping[int, str]


class Layout:
    """What a file is, and the columns of each field. Raises Fault if that is not clear.

    `assigned` are the user's choices, now or earlier. `notes` say what was guessed.
    """

    def __init__(self, header: HeaderRow, hints: Hints, target: Target, remembered: Remembered) -> None:
        self.header, self._target, self._hints = header, target, hints
        self.assigned: dict[int, str] = {}
        given = hints.kind or remembered.kind
        if given:
            self.kind = kinds.KINDS[given]
        self._folded = [fold_name(name) for name in header.names]
        self.invoice = header.table if isinstance(header.table, Invoice) else None
        self.program = programs.INVOICE if self.invoice else programs.recognise(self._folded)
        self.fields: dict[str, list[int]] = {}
        self.notes: list[Fault] = []
        self.packed_names: set[str] | None = None
        """If the only option is a pack: the names that have several. Any other pack only describes its product."""
        self.location_columns: list[int] = []
        """The counts whose header is only the name of a location."""
        self.purchase_order: str | None = None
        """The number of the order that a delivery is for."""
        self.knows_whose_codes = any(field in CODES for field in hints.named.values())
        """Whether `assigned_codes` were chosen for this file's supplier, and not for another one."""
        try:
            self.assigned = self._read_choices(hints, remembered.assigned)
            self._find_program(given)
            self._match_declared()
            self._find_locations()
            self._find_own_fields()
            self._declared = set(self.fields)
            self._find_taxes()
            self._match_names()
            self._find_price()
            self._guess_from_values()
            self._questions = Questions(header, self.fields, self._declared, self.assigned, target)
            is_recalled = bool(remembered.kind and not hints.kind)
            self.kind = self._questions.find_kind(
                given or self.program.kind, is_export=bool(self.program.name), is_recalled=is_recalled
            )
            self._find_purchase_order(hints)
            self._fit_to_kind()
            self._find_supplier(hints)
            self._choose_among_rivals()
            self._require_fields(is_guessed=not given)
            self._require_use_of(hints)
        except Fault as fault:
            if isinstance(fault, Question) and fault.reason in ("unclear_kind", "unclear_price"):
                others = purchase_columns.find_other_kinds(header, self.assigned, {one.kind for one in fault.choices})
                fault.choices += [Choice(f"as_{name}", name) for name in others]
            fault.details |= self.explain()
            raise
        self.was_confirmed = remembered.kind is not None
        """Whether people have confirmed this kind for these headers."""
        self.is_confirmed = self.was_confirmed and self.assigned == remembered.assigned
        if is_recalled:
            self.notes.append(Fault("confirmed"))
        self._note_unread()

    @property
    def is_export(self) -> bool:
        """Whether the store or a recognised program has written the file."""
        return bool(self.program.name) or is_own_export(self.header.names)

    @property
    def supplier(self) -> str:
        """The normalized name of the file's only supplier, or an empty text."""
        cells = (cell for column in self.fields.get("supplier", ()) for cell in self.header.values_of(column))
        names = {normalize_code(str(cell)) for cell in cells}
        return names.pop() if len(names) == 1 else normalize_code(self._hints.supplier or "")

    @property
    def assigned_codes(self) -> dict[int, str]:
        """The user's choices of the columns that have the shop's or the supplier's codes."""
        return {column: field for column, field in self.assigned.items() if field in CODES}

    @property
    def has_net_cost(self) -> bool:
        """Whether the name of the cost says that discounts are taken off it."""
        return any("net" in words_of(self.header.names[one]).split() for one in self.fields.get("cost", ()))

    @cached_property
    def has_own_columns(self) -> bool:
        """Whether the file has SKUs, and only the store's own names. In such a file, nothing is mended."""
        names = original_headers(self.header.names)
        return "low_stock_at" in names or ("sku" in self.fields and set(map(fold_name, names)) <= _OWN_NAMES)

    @cached_property
    def may_hide_price(self) -> bool:
        """Whether no column is read as the price, though one with an unknown name has amounts."""
        return "price" not in self.fields and any(
            guesses.are_amounts(self.header.values_of(column))
            for column in self._unread()
            if not read_header(self.header.names[column]).field and "id" not in self._folded[column].split()
        )

    def list_undecided(self) -> list[int]:
        """Return the columns of numbers or units that are not read, although nobody has left them out."""
        taken = {*self.assigned, *(column for columns in self.fields.values() for column in columns)}
        columns = () if self.is_export else range(len(self.header.names))
        unread = [one for one in columns if one not in taken]
        return [one for one in unread if guesses.has_numbers(self.header.first_values_of(one)) or self.may_be_unit(one)]

    def may_be_unit(self, column: int) -> bool:
        """Tell whether a column has the units that the file lacks. That of a weight only describes its product."""
        kind: kinds.Kind | None = getattr(self, "kind", None)
        is_of_size = any(map(_PACK_SIZE.search, self._folded[max(column - 1, 0) : column + 1]))
        if kind is None or "unit" not in kind.fields or "unit" in self.fields or is_of_size:
            return False
        return guesses.has_units(self.header.first_values_of(column), or_cases=kind.name in kinds.FROM_SUPPLIERS)

    def describe(self) -> list[dict[str, Any]]:
        """Return the letter, header, field and first values of each column that has a header, a field or values."""
        fields = {column: field for field, columns in self.fields.items() for column in columns}
        undecided = self.list_undecided()
        return [
            {
                "letter": letter_of(column),
                "header": name,
                "read_as": fields.get(column),
                "samples": _list_samples(
                    self.header.first_values_of(column) if column in undecided else self.header.values_of(column),
                    is_secret=fields.get(column) == "card_code",
                ),
                "needs_decision": column in undecided,
            }
            for column, name in enumerate(self.header.names)
            if name or column in fields or self.header.values_of(column) or column in undecided
        ]

    def explain(self) -> dict[str, Any]:
        """Return what people need to correct the layout: the kind if it is known, its fields, and the columns."""
        kind: kinds.Kind | None = getattr(self, "kind", None)
        fields = list(kind.fields) if kind else []
        return {"kind": kind and kind.name, "kinds": list(kinds.KINDS), "fields": fields, "columns": self.describe()}

    def _require_use_of(self, hints: Hints) -> None:
        """Raise Fault for an option that would do nothing in this kind of file."""
        is_about_counts = hints.replace_stock or hints.counted_at or hints.negative_as_zero or hints.round_down
        if is_about_counts and "on_hand" not in self.fields:
            raise Fault("no_counts")
        has_locations = self.kind.name in (kinds.PURCHASES, kinds.HISTORY) or self.kind == _PLAIN_DELIVERY
        checks_costs = self.kind.name in (*kinds.FROM_SUPPLIERS, kinds.PRODUCTS)
        uses = {
            "location": has_locations or "on_hand" in self.fields,
            "supplier": self.kind.name in kinds.FROM_SUPPLIERS,
            "accepted_costs": checks_costs,
            "accept_all_costs": checks_costs,
            "purchase_order": self.kind == kinds.ARRIVAL or hints.goods == ARRIVED,
            "allow_more": self.kind == kinds.ARRIVAL,
            "allow_short": self.kind.name == kinds.STOCK or hints.replace_stock or hints.counted_at,
        }
        if unused := [name for name, is_used in uses.items() if getattr(hints, name) and not is_used]:
            raise Fault("unused_option", sentence=f"unused_{unused[0]}")

    def _unread(self) -> list[int]:
        taken = {*self.assigned, *(column for columns in self.fields.values() for column in columns)}
        return [column for column, name in enumerate(self.header.names) if name and column not in taken]

    def _note_unread(self) -> None:
        """Name the columns that people may expect to count."""
        if self.invoice and self.invoice.spread:
            self.notes.append(Fault("spread", amount=f"{self.invoice.spread:f}"))
        header, pattern = self.header, _MAY_MATTER.get(self.kind.name)
        read = {column for columns in self.fields.values() for column in columns}
        if unused := [column for column, field in self.assigned.items() if field and column not in read]:
            self.notes.append(Fault("assigned_unused", columns=header.describe(*unused)))
        nameless = {one for one, name in enumerate(header.names) if not name and header.values_of(one)}
        if lost := sorted(nameless - {*read, *self.assigned, *self.list_undecided()}):
            self.notes.append(Fault("nameless", columns=header.describe(*lost)))
        if self.kind.name == kinds.PRODUCTS:
            lost = [one for one in self._unread() if _NOT_KEPT.search(self._folded[one]) and header.values_of(one)]
            if lost:
                self.notes.append(Fault("not_kept", columns=header.describe(*lost)))
        elif pattern and not self.program.name:
            named = [one for one in self._unread() if pattern.search(words_of(header.names[one]))]
            if lost := [one for one in named if not all(map(guesses.is_nothing, header.values_of(one)))]:
                self.notes.append(Fault("may_matter", columns=header.describe(*lost)))

    def _read_choices(self, hints: Hints, earlier: Mapping[int, str]) -> dict[int, str]:
        chosen: dict[int, str] = {}
        for name, field in hints.named.items():
            headers = list(enumerate(self.header.names))
            columns = (
                [column for column, text in headers if name in (text, f"@{letter_of(column)}")]
                or [column for column, text in headers if fold_name(name) == fold_name(text)]
                or [column for column, text in headers if fold_name(name) == fold_name(re.split(r"[(\[]", text)[0])]
            )
            if not columns:
                raise Fault("no_such_column", name=name)
            if len(columns) > 1 and field:
                raise Fault("same_column", columns=self.header.describe(*columns), field=field)
            chosen |= dict.fromkeys(columns, field)
        recalled = {
            column: field
            for column, field in earlier.items()
            if column not in chosen and not (field and field in chosen.values())
        }
        if recalled:
            self.notes.append(Fault("remembered", columns=self.header.describe(*recalled)))
        return recalled | chosen

    def _find_program(self, kind: str | None) -> None:
        for recognise in (purchase_columns.recognise, balance_columns.recognise, recognise_sales):
            if program := recognise(self.header, self.assigned, kind):
                self.program = program
                break

    def _match_declared(self) -> None:
        for column, field in sorted(self.assigned.items()):
            if field:
                self.fields.setdefault("price" if field in PRICES else field, []).append(column)
        for field, patterns in self.program.columns.items():
            unread = self._unread()
            found = [
                one for form in patterns.split(", ") for one in unread if form and re.fullmatch(form, self._folded[one])
            ]
            if found:
                self.fields.setdefault(field, found)

    def _find_locations(self) -> None:
        """Find the counts of a file that has a column for each location, under the location's name alone."""
        pattern = self.program.before_locations
        if pattern is None or self.fields.keys() & {"price", "on_hand"} or "sku" not in self._folded:
            return
        columns = [one for one in self._unread() if not re.fullmatch(pattern, self._folded[one])]
        counts = [one for one in columns if guesses.may_be_counts(self.header.values_of(one))]
        if counts and all(
            read_header(self.header.names[one]).field in ("", "location")
            and not (_NOT_KEPT.search(self._folded[one]) or _OF_PRODUCTS.search(self._folded[one]))
            for one in columns
        ):
            self.fields["on_hand"] = self.location_columns = counts

    def _find_own_fields(self) -> None:
        """Find the columns of the store's own export whose names mean something else in other files."""
        for column in self._unread() if "low_stock_at" in self.header.names else ():
            if self.header.names[column] in kinds.BUYING_FIELDS:
                self.fields[self.header.names[column]] = [column]
        names = [words_of(name).replace(" ", "_") for name in self.header.names]
        for column in self._unread() if set(kinds.PACK_FIELDS) <= {*names, *self.fields} else ():
            if names[column] in kinds.PACK_FIELDS:
                self.fields.setdefault(names[column], [column])

    def _find_purchase_order(self, hints: Hints) -> None:
        """Book a delivery against the order that the user names, or that all its rows name and the store has."""
        if self.kind.name != kinds.DELIVERY or hints.goods == ARRIVED:
            return
        number = hints.purchase_order or purchase_columns.find_purchase_number(self.header, self.assigned)
        is_known = bool(number and self._target.find_order(number))
        if hints.purchase_order or (is_known and self._target.may("batch_arrivals")):
            self.kind, self.purchase_order = kinds.ARRIVAL, number
            self.fields = purchase_columns.find_arrival_columns(self.header, self.assigned) | self.fields
            self.notes.append(Fault("against_order", number=number))
        elif is_known:
            raise Fault("order_not_allowed", number=number)

    def _find_taxes(self) -> None:
        """Find the columns that say whether a tax applies, such as `Tax - GST (5%)`."""
        for column in self._unread():
            is_tax = _TAX.match(self._folded[column]) and rate_in(self.header.names[column]) is not None
            if is_tax and guesses.are_flags(self.header.values_of(column)):
                self.fields.setdefault("has_tax", []).append(column)

    def _match_names(self) -> None:
        closed = self._declared | {field for field, patterns in self.program.columns.items() if not patterns}
        for column in sorted(self._unread(), key=self._rank_of):
            name = self.header.names[column]
            if field := read_header(name).field:
                field = guesses.correct(field, name, self.header.values_of(column))
            if field and field not in closed:
                self.fields.setdefault(field, []).append(column)

    def _rank_of(self, column: int) -> int:
        return read_header(self.header.names[column]).rank

    def _find_price(self) -> None:
        """Find the columns that may be the price, if no column has one of its usual names."""
        if {"order", "price", "unit_price"} <= self.fields.keys() and "price" not in self._declared:
            self.fields["price"] += self.fields.pop("unit_price")  # in a sale, `Price` may be the total of the row
        if "price" in self.fields or self.program.columns.get("price") == "":
            return
        unknown = [one for one in self._unread() if read_header(self.header.names[one]).may_be_price]
        unknown = [one for one in unknown if not guesses.are_flags(self.header.values_of(one))]
        found = self.fields.pop("unit_price", [])
        if not (found or unknown) and "name" in self.fields:
            found = self.fields.pop("sale_price", [])
            if not found and not self.fields.keys() & {"sku", "barcode", "supplier_sku", "case_size", "advised_price"}:
                unknown = [one for one in self.fields.pop("case_cost", ()) if "cost" not in self._folded[one]]
        if found := [*(found or self.fields.pop("advised_price", [])), *unknown]:
            self.fields["price"] = found
        if found and found == unknown:
            self.notes.append(Fault("guessed", columns=self.header.describe(*found), field="price"))

    def _guess_from_values(self) -> None:
        found: dict[str, list[int]] = {}
        for column in filterfalse(self._is_general_price, self._unread()):
            is_model = "description" not in self.fields and _MODEL.fullmatch(self._folded[column])
            is_name = is_model or re.search(r"(name|title)\b|^(nom|nombre|libelle) ", self._folded[column])
            found.setdefault(guesses.guess(self.header.values_of(column)) or ("name" if is_name else ""), []).append(
                column
            )
        has_code = bool(self.fields.keys() & {"sku", "barcode"})  # such a file may be meant to change only some fields
        for field, columns in found.items():
            if self.program.kind and field in self.program.columns:
                continue
            if field and field not in self.fields and len(columns) == 1 and (field == "goods_type" or not has_code):
                self.fields[field] = columns
                self.notes.append(Fault("guessed", columns=self.header.describe(*columns), field=field))

    def _fit_to_kind(self) -> None:
        """Give general fields the meaning that they have in this kind of file, and drop those that it does not read."""
        fields, kind = self.fields, self.kind
        if kind.name == kinds.CUSTOMERS:
            self._fit_to_customers()
        elif (
            "name" not in fields
            and "description" in fields
            and (kind.name in _OF_ITEMS or (kind.name != kinds.SUPPLIERS and "price" in fields))
            and "description" not in self._declared
        ):
            fields["name"] = fields.pop("description")
        if "quantity" in fields:
            fields.setdefault("received" if kind.name == kinds.DELIVERY else "on_hand", fields["quantity"])
        if kind.name in kinds.FROM_SUPPLIERS:
            self._fit_to_supplier()
        self._drop_misleading()
        if kind.name == kinds.PRODUCTS:
            self._find_packs()
        self._drop_empty()
        self.fields = {field: columns for field, columns in fields.items() if field in kind.fields}

    def _find_supplier(self, hints: Hints) -> None:
        """Read the name in a list of contacts as that of the supplier, if nothing else names one."""
        fields = self.fields.keys()
        is_list = self.kind.name == kinds.SUPPLIERS and fields & {"contact", "email", "phone", "address"}
        has_others = hints.supplier or fields & {"supplier", "sku", "barcode", "supplier_sku", "cost", "case_cost"}
        if is_list and "name" in fields and not has_others:
            self.fields["supplier"] = self.fields.pop("name")
            self.notes.append(
                Fault("guessed", columns=self.header.describe(*self.fields["supplier"]), field="supplier")
            )

    def _fit_to_customers(self) -> None:
        fields = self.fields
        if "name" not in self._declared:
            if "full_name" in fields and "first_name" not in self._declared:
                fields.pop("first_name", None)
            if name := fields.get("full_name") or fields.get("last_name"):
                fields["name"] = name
        for field, columns in balance_columns.find_customer_columns(self.header, self.assigned).items():
            if columns[0] in self._unread():
                fields.setdefault(field, columns)

    def _drop_empty(self) -> None:
        """Leave out a column without any value, if each row would otherwise have to fill it."""
        for group in _REQUIRED_IF_PRESENT.get(self.kind.name, ()):
            columns = [column for field in group for column in self.fields.get(field, ())]
            rows = self.header.read_rows(COMMAND_LIMITS.rows)
            is_unused = columns and not any(map(self.header.values_of, columns))
            if is_unused and all(is_empty(cells[one]) for cells in rows for one in columns if one < len(cells)):
                for field in group:
                    self.fields.pop(field, None)

    def _fit_to_supplier(self) -> None:
        """Read the price in a supplier's file as the cost."""
        if costs := self._questions.find_costs():
            if self.kind.name != kinds.DELIVERY and "cost" not in self.fields:
                self._require_one("cost", costs)
            self.fields["cost"] = costs
        self._find_amounts()
        names = [one for one in self._unread() if _DESCRIPTION.match(self._folded[one])]
        if names and "sku" in self.fields and self.kind.name in _OF_ITEMS:
            self.fields.setdefault("name", names[:1])  # only the name shows that a code is another product's
        packs = [
            one
            for one in self.fields.get("pack", ())
            if all(str(cell).strip().isdigit() for cell in self.header.values_of(one))
        ]
        if packs and "unit" not in self.fields:
            self.fields.setdefault("case_size", packs)
        if self.kind.name == kinds.DELIVERY:
            if self.fields.keys() & {"cost", "case_cost"} and not self.has_net_cost:
                self.fields |= purchase_columns.find_discount(self.header, self.assigned, self.fields)
            self._questions.require_clear_cases("received", "cases")
        else:
            self._questions.require_clear_cases("cost", "case_cost")
            if self.kind.name == kinds.PURCHASES:
                self._require_ordered_pieces()

    def _require_ordered_pieces(self) -> None:
        """Say that the quantities of an order are pieces, unless a column of units makes them cases."""
        if self.fields.keys() >= {"case_size", "quantity"} and "unit" not in self.fields:
            self.notes.append(Fault("ordered_pieces", columns=self.header.describe(*self.fields["quantity"])))

    def _find_amounts(self) -> None:
        """Find the total of a row, and the quantity that a cost is for. A list of costs needs quantities for totals."""
        fields, taken = self.fields, dict.fromkeys(set(range(len(self.header.names))) - set(self._unread()), "")
        for field, columns in purchase_columns.find_amounts(self.header, taken, self.kind.name, fields.keys()).items():
            fields.setdefault(field, columns)
        if self.kind.name == kinds.COSTS:
            counts = {
                "received": fields.pop("received", None) or fields.get("quantity"),
                "cases": fields.pop("cases", None),
            }
            if "row_total" in fields and any(counts.values()):
                fields |= {field: columns for field, columns in counts.items() if columns}
            else:
                fields.pop("row_total", None)

    def _find_packs(self) -> None:
        """Read a pack as an option, if it tells apart the rows of one name."""
        if not self.fields.keys() >= {"pack", "name"} or "option" in self.fields or self.program.name:
            return
        columns = self.fields["name"][0], self.fields["pack"][0]
        packs: dict[str, str] = {}
        names, name = set[str](), ""
        for cells in self.header.read_rows(COMMAND_LIMITS.rows):
            own, pack = (normalize_code(str(cells[one] or "")) if one < len(cells) else "" for one in columns)
            name = own or name
            if pack and packs.setdefault(name, pack) != pack:
                names.add(name)
        if names:
            self.fields["option"], self.packed_names = [columns[1]], names

    def _drop_misleading(self) -> None:
        """Leave out the columns that have their usual meaning only beside certain others."""
        fields = self.fields
        if "option" not in self._declared and not self._needs_options():
            fields.pop("option", None)
        if "unit" in fields.keys() - self._declared and _PACK_SIZE.search(self._folded[fields["unit"][0] - 1]):
            del fields["unit"]  # `5, kg` describes a bag, and its price is not per kilogram
        if not {"family", "options"} <= fields.keys() or not all(
            str(one).startswith("{") for one in self.header.values_of(fields["options"][0])
        ):
            fields.pop("family", None)
            fields.pop("options", None)
        if self.kind.name in kinds.FROM_SUPPLIERS and not self._target.is_chain:
            fields.pop("location", None)
        if self.kind.name not in (*kinds.FROM_SUPPLIERS, kinds.HISTORY) and "on_hand" not in fields:
            fields.pop("location", None)
        if "sale_price" not in fields:
            fields.pop("on_sale", None)

    def _needs_options(self) -> bool:
        """Tell whether only columns such as size and colour can tell products apart."""
        names = self.header.values_of(self.fields["name"][0]) if "name" in self.fields else []
        return len(set(names)) < len(names) or not self.fields.keys() & {"sku", "barcode", "id"}

    def _choose_among_rivals(self) -> None:
        for field, columns in self.fields.items():
            filled = [column for column in columns if self.header.values_of(column)] or columns
            if field == "price":
                self.fields[field] = self._choose_price(filled)
            elif field not in self._declared and field not in SEVERAL:
                best = [column for column in filled if self._rank_of(column) == self._rank_of(filled[0])]
                if field == "sku" and len(filled) > 1:
                    best = self._choose_codes(filled, best)
                if field in ("sku", "name", "on_hand", "received", "email"):
                    self._require_one(field, best)
                self.fields[field] = best[:1]
        if len(self.fields.get("on_hand", ())) > 1 and not self._target.is_chain:
            self.notes.append(Fault("columns_added", columns=self.header.describe(*self.fields["on_hand"])))

    def _choose_codes(self, columns: list[int], by_name: list[int]) -> list[int]:
        """Return the columns of codes that are equally likely. What the store knows counts more than a header."""
        known = {column: self._questions.count_known(column) for column in columns}
        best = [column for column in columns if known[column] == max(known.values())]
        if self.kind.name not in _OF_KNOWN_PRODUCTS:
            return by_name if known[by_name[0]] or not known[best[0]] else sorted({*by_name, *best})
        return best[:1] if len({tuple(self.header.values_of(column)) for column in best}) == 1 else best

    def _choose_price(self, columns: list[int]) -> list[int]:
        """Return the price that treats tax as the store does. A store without taxes takes what the customer pays."""
        said, wanted = {one: read_header(self.header.names[one]) for one in columns}, self._target.prices_include_tax
        is_history = self.kind.name == kinds.HISTORY
        if is_history and wanted:  # revenue excludes tax, also where prices include it
            wanted = False
        best = [one for one in columns if said[one].includes_tax in (None, wanted is not False)] or columns
        best = [one for one in best if said[one].currency in (None, self._target.currency)] or best
        if not self.program.name or best[0] in self.assigned:
            self._require_one("price", best)
            best = best[:1]
        includes_tax, column = said[best[0]].includes_tax, self.header.describe(best[0])
        if includes_tax is not None:
            if wanted not in (None, includes_tax) and best[0] not in self.assigned:
                del self.fields["price"]  # the user has to assign it
                raise Fault("other_tax", sentence="history_with_tax" if is_history else "", columns=column)
            self.notes.append(Fault("with_tax" if includes_tax else "without_tax", columns=column))
        elif is_history and self._target.prices_include_tax and "order_total" not in self.fields:
            self.notes.append(Fault("history_may_have_tax", columns=column))
        if said[best[0]].is_cents:
            self.notes.append(Fault("cents", columns=column))
        return best + list(filter(self._is_general_price, self._unread()))

    def _is_general_price(self, column: int) -> bool:
        pattern = self.program.general_price
        return bool(pattern and re.fullmatch(pattern, self._folded[column]))

    def _require_one(self, field: str, columns: list[int]) -> None:
        if len(columns) > 1:
            is_same = len({self._folded[column] for column in columns}) == 1
            or_costs = field == "price" and self.kind.name != kinds.HISTORY and self._questions.may_be_costs()
            reason = "same_column" if is_same else "unclear_column"
            raise column_question(self.header, reason, field, columns, or_costs=or_costs)

    def _require_fields(self, *, is_guessed: bool) -> None:
        found = self.header.describe(*(column for column, name in enumerate(self.header.names) if name))
        needs = self.kind.needs
        if len(self.fields) <= 1 and not self.header.score[0]:
            raise Fault("no_header", sentence="unknown_columns", columns=found)
        if self.kind.name == kinds.PRODUCTS and not self.fields.keys() & {"sku", "handle"} and self.may_hide_price:
            needs = (*needs, ("price",))
        for group in needs:
            if not self.fields.keys() & set(group):
                values = {"kind": self.kind.name, "field": " ".join(group[:2]), "columns": found}
                others = [Choice(f"as_{name}", name) for name in kinds.KINDS if name != self.kind.name]
                if is_guessed:
                    raise Question("column_missing", others, sentence="guess_lacks_column", **values)
                raise Fault("column_missing", sentence="", **values)
