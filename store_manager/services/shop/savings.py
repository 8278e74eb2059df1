"""What promotions take off a basket. These functions read and write nothing; the till has the same in `promotions.js`.

Promotions apply in their order, then all tiers together, and those from a minimum spend last. A unit serves at most
one `each` or `group`. Only tiers, kits, codes and promotions that exclude each other are chosen by what they save.
Tiers are rounded for each line. Any other saving is rounded once and shared among the lines that earned it. So each
return refunds its part of the price, and taxes need no rule of their own.

Invariants: the savings of a line add up to at most its total, and neither a further code nor the kits raise what the
customer pays.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from fractions import Fraction
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.shop import EACH, GROUP, SPEND, TIERS
from store_manager.money import ZERO, round_amount, share
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.shop import Promotion

Keys = frozenset[tuple[str, object]]

MAX_MIXES = 16
"""How many choices among the rivals of the earlier exclusion groups are tried with the next group."""

MAX_KIT_MIXES = 4
"""How many choices among the earlier kits are tried with the next kit. Up to three kits, that is every choice."""


def keys_of(categories: Iterable[str | None], families: Iterable[str | None], products: Iterable[UUID]) -> Keys:
    """Return the compared forms of what a promotion names, or of what a product belongs to."""
    return frozenset(
        [
            *(("category", normalization.normalize_category(name)) for name in categories if name),
            *(("family", normalization.normalize_code(name)) for name in families if name),
            *(("product", key) for key in products),
        ]
    )


class Line(NamedTuple):
    """A line of goods. `unit_price` buys `price_per` units, which are pieces unless the line `is_weighed`."""

    keys: Keys
    quantity: int
    unit_price: Decimal
    price_per: int = 1
    is_weighed: bool = False
    is_pack: bool = False


class Part(NamedTuple):
    """A number of pieces of the goods with one of these keys. Without keys, all goods match."""

    pieces: int
    keys: Keys


class Step(NamedTuple):
    """From this number of pieces on, tiers take the `rate` off, or else give each piece the `price`."""

    pieces: int
    rate: Fraction
    price: Decimal | None


@dataclass(frozen=True)
class Offer:
    """A promotion in the form for computing. Only a group has several `parts`. Offers that save alike are equal."""

    promotion: Promotion = field(compare=False)
    kind: str
    parts: tuple[Part, ...]
    rate: Fraction
    amount: Decimal | None
    price: Decimal | None
    minimum: Decimal
    discounted: int
    exclusion_group: str | None
    kit_pieces: int
    """0 unless it is a kit. Kits apply first, and the largest first, because it may contain a smaller one."""
    steps: tuple[Step, ...]
    customer_groups: frozenset[str] = field(compare=False)

    def is_for(self, customer_group: str | None) -> bool:
        """Tell whether a customer of this group gets it. Without groups, everybody does."""
        if not self.customer_groups:
            return True
        return customer_group is not None and normalization.normalize_category(customer_group) in self.customer_groups


def offer_of(promotion: Promotion) -> Offer:
    """Return a promotion in the form for computing."""
    named = [(one.count, one) for one in promotion.parts] if promotion.kind == GROUP else [(1, promotion)]
    return Offer(
        promotion,
        promotion.kind,
        tuple(Part(count, keys_of(one.categories, one.families, one.products)) for count, one in named),
        Fraction(promotion.percent or 0) / 100,
        promotion.amount,
        promotion.price,
        promotion.minimum or ZERO,
        promotion.discounted or 0,
        normalization.normalize_category(promotion.exclusion_group) if promotion.exclusion_group else None,
        sum(one.count for one in promotion.parts) if promotion.barcode else 0,
        tuple(Step(one.pieces, Fraction(one.percent or 0) / 100, one.price) for one in promotion.steps or ()),
        frozenset(map(normalization.normalize_category, promotion.customer_groups or ())),
    )


class Saving(NamedTuple):
    """What an offer takes off the lines, by their number."""

    offer: Offer
    lines: dict[int, Decimal]
    units: dict[int, int]
    """How many units of each line the offer has taken. A weighed line is one unit. A `spend` takes none."""


@dataclass(eq=False)
class _Row:
    """A line with the units that no promotion has taken, and the amount that is `left` after the savings so far.

    A weighed line counts as one unit at the price of the line.
    """

    number: int
    keys: Keys
    is_piece: bool
    price: Decimal
    units: int
    unused: int
    left: Decimal
    is_pack: bool = False
    reduced: list[tuple[int, Decimal]] = field(default_factory=list)
    """The units that each promotion has taken, and what it saves on them."""


_Found = tuple[Fraction, "Mapping[_Row, Decimal]"]
"""An exact saving, and the weights by which it is shared."""


def find_savings(
    lines: Mapping[int, Line], offers: Sequence[Offer], currency: str, total_with: Callable[[list[Saving]], Decimal]
) -> list[Saving]:
    """Return the savings on these lines by their number, for the offers that save something.

    Each choice among the codes is tried, all of them first. So a code that would raise the total rests.
    `total_with` returns what the customer pays with some savings, after discounts and taxes.
    """
    keys = frozenset().union(*(line.keys for line in lines.values()))
    offers = [one for one in offers if all(not part.keys or part.keys & keys for part in one.parts)]
    choices = [offers]
    for code in dict.fromkeys(one.promotion.code for one in offers if one.promotion.code):
        choices += [[one for one in choice if one.promotion.code != code] for choice in choices]
    if len(choices) == 1 and (len(offers) == 1 or not any(one.kit_pieces for one in offers)):
        return _apply_best_rivals(lines, offers, currency)
    return min((_choose_kits(lines, one, currency, total_with) for one in choices), key=lambda mix: mix.total).savings


class _KitMix(NamedTuple):
    """A choice of kits by their index among the offers, and what the basket then saves and costs."""

    kits: frozenset[int]
    savings: list[Saving]
    total: Decimal


def _choose_kits(
    lines: Mapping[int, Line], offers: Sequence[Offer], currency: str, total_with: Callable[[list[Saving]], Decimal]
) -> _KitMix:
    """Leave out the kits that would raise the total, as their parts have better offers. A tie goes to the kit."""

    def mix_of(kits: frozenset[int]) -> _KitMix:
        chosen = [one for at, one in enumerate(offers) if at in kits or not one.kit_pieces]
        savings = _apply_best_rivals(lines, chosen, currency)
        return _KitMix(kits, savings, total_with(savings))

    mixes = [mix_of(frozenset())]
    for kit in (at for at, one in enumerate(offers) if one.kit_pieces):
        wider = [mix_of(mix.kits | {kit}) for mix in mixes]
        mixes = sorted(wider + mixes, key=lambda mix: mix.total)[:MAX_KIT_MIXES]
    return mixes[0]


def _sum_of(savings: list[Saving]) -> Decimal:
    return sum((amount for one in savings for amount in one.lines.values()), ZERO)


def _apply_best_rivals(lines: Mapping[int, Line], offers: Sequence[Offer], currency: str) -> list[Saving]:
    """Take one offer of each exclusion group, so that the basket saves the most."""
    groups: dict[str | int, list[int]] = {}
    for at, one in enumerate(offers):
        groups.setdefault(at if one.exclusion_group is None else one.exclusion_group, []).append(at)

    def apply(indexes: set[int]) -> list[Saving]:
        return _apply(lines, [offers[at] for at in sorted(indexes)], currency)

    mixes = [{rivals[0] for rivals in groups.values() if len(rivals) == 1}]
    for rivals in groups.values():
        if len(rivals) > 1:
            wider = [mix | {at} for mix in mixes for at in rivals]
            mixes = sorted(wider, key=lambda indexes: -_sum_of(apply(indexes)))[:MAX_MIXES]
    return apply(mixes[0])


def _apply(lines: Mapping[int, Line], offers: Sequence[Offer], currency: str) -> list[Saving]:
    rows = [_row_of(number, line, currency) for number, line in sorted(lines.items())]
    first = sorted((one for one in offers if one.kind in (EACH, GROUP)), key=lambda one: -one.kit_pieces)
    savings = _apply_in_turn(first, rows, currency)
    savings += _save_by_tiers([one for one in offers if one.kind == TIERS], rows, currency)
    return savings + _apply_in_turn([one for one in offers if one.kind == SPEND], rows, currency)


def _apply_in_turn(offers: Sequence[Offer], rows: list[_Row], currency: str) -> list[Saving]:
    savings = []
    for offer in offers:
        unused = {row: row.unused for row in rows}
        exact, weights = _RULES[offer.kind](offer, rows)
        if exact and (amount := round_amount(exact, currency)):
            involved = [row for row in rows if row in weights]
            parts = dict(zip(involved, share(amount, [weights[row] for row in involved], currency), strict=True))
            for row, part in parts.items():
                row.left -= part
                row.reduced.append((unused[row] - row.unused, part))
            taken = {row.number: unused[row] - row.unused for row in involved if unused[row] > row.unused}
            savings.append(Saving(offer, {row.number: part for row, part in parts.items() if part}, taken))
    return savings


def _row_of(number: int, line: Line, currency: str) -> _Row:
    if line.is_weighed or line.price_per != 1:
        total = round_amount(Fraction(line.unit_price) * line.quantity / line.price_per, currency)
        return _Row(number, line.keys, is_piece=False, price=total, units=1, unused=1, left=total)
    total = line.unit_price * line.quantity
    price, pieces = line.unit_price, line.quantity
    return _Row(
        number, line.keys, is_piece=True, price=price, units=pieces, unused=pieces, left=total, is_pack=line.is_pack
    )


def _matching(rows: list[_Row], part: Part) -> list[_Row]:
    return [row for row in rows if not part.keys.isdisjoint(row.keys)] if part.keys else rows


def _save_on_each(offer: Offer, rows: list[_Row]) -> _Found:
    """Take a percent off every unused unit, or an amount off every unused piece."""
    weights = {}
    for row in _matching(rows, offer.parts[0]):
        if row.unused and (row.is_piece or offer.amount is None):
            weights[row] = row.unused * (row.price if offer.amount is None else min(offer.amount, row.price))
            row.unused = 0
    whole = Fraction(sum(weights.values()))
    return whole * offer.rate if offer.amount is None else whole, weights


def _save_on_groups(offer: Offer, rows: list[_Row]) -> _Found:
    """Make groups of the dearest unused pieces, until a group is incomplete or saves nothing."""
    queues = [
        sorted((row for row in _matching(rows, part) if row.is_piece), key=lambda row: (row.price, -row.number))
        for part in offer.parts
    ]
    saved, weights = Fraction(), dict[_Row, "Decimal"]()
    while pieces := _find_next_group(offer.parts, queues):
        saving = _saving_of_group(offer, pieces)
        if saving <= 0:
            break
        taken: Counter[_Row] = Counter()
        for row, units in pieces:
            taken[row] += units
        times = min(row.unused // units for row, units in taken.items())  # a line may have a billion pieces
        saved += saving * times
        for row, units in taken.items():
            row.unused -= units * times
            weights[row] = weights.get(row, ZERO) + row.price * units * times
    return saved, weights


def _find_next_group(parts: Sequence[Part], queues: list[list[_Row]]) -> list[tuple[_Row, int]]:
    """Return the pieces of a group in their order, or none if it is incomplete. A queue has its dearest row last."""
    for queue in queues:
        while queue and not queue[-1].unused:
            queue.pop()
    if not all(queues):
        return []
    return _fill(parts, queues, looks_ahead=False) or _fill(parts, queues, looks_ahead=True)


def _list_spares(
    parts: Sequence[Part], queues: list[list[_Row]], taken: Mapping[_Row, int]
) -> list[tuple[frozenset[_Row], int]]:
    """Return the rows that fit each choice of these parts, with the pieces that they have beyond its need."""
    needs = {frozenset[_Row](): 0}
    for part, queue in zip(parts, queues, strict=True):
        for rows, need in list(needs.items()):
            wider = rows.union(queue)
            needs[wider] = max(needs.get(wider, 0), need + part.pieces)
    return [(rows, sum(row.unused - taken.get(row, 0) for row in rows) - need) for rows, need in needs.items()]


def _fill(parts: Sequence[Part], queues: list[list[_Row]], *, looks_ahead: bool) -> list[tuple[_Row, int]]:
    """Give each part its dearest pieces. One that `looks_ahead` leaves what the later parts need (Hall's theorem)."""
    pieces, taken = [], dict[_Row, int]()
    for later, (part, queue) in enumerate(zip(parts, queues, strict=True), 1):
        missing = part.pieces
        spares = _list_spares(parts[later:], queues[later:], taken) if looks_ahead else []
        for row in reversed(queue):
            units = min(missing, row.unused - taken.get(row, 0), *(spare for rows, spare in spares if row in rows))
            if units > 0:
                spares = [(rows, spare - units * (row in rows)) for rows, spare in spares]
                pieces.append((row, units))
                taken[row] = taken.get(row, 0) + units
                missing -= units
            if not missing:
                break
        else:
            return []
    return pieces


def _saving_of_group(offer: Offer, pieces: list[tuple[_Row, int]]) -> Fraction:
    """Return what a group costs above its set price, or the percent of its last `discounted` pieces."""
    if offer.price is not None:
        return Fraction(sum(row.price * units for row, units in pieces) - offer.price)
    missing, reduced = offer.discounted, ZERO
    for row, units in reversed(pieces):
        reduced += row.price * min(units, missing)
        missing -= min(units, missing)
    return Fraction(reduced) * offer.rate


def _save_by_tiers(offers: Sequence[Offer], rows: list[_Row], currency: str) -> list[Saving]:
    """Give each unit what its best step saves beyond its savings so far. Of two that save alike, the earlier wins.

    A step counts the pieces of all matching lines, also those that another promotion has used.
    """
    savings = [Saving(offer, {}, {}) for offer in offers]
    best: dict[_Row, tuple[Decimal, Saving]] = {}
    for saving in savings:
        covered = _matching(rows, saving.offer.parts[0])
        pieces = sum(row.units for row in covered if row.is_piece)
        for row in covered:
            steps = [step for step in saving.offer.steps if _applies(step, saving.offer, row, pieces)]
            extra = max((_extra_of_step(step, row, currency) for step in steps), default=ZERO)
            if extra > (best[row][0] if row in best else ZERO):
                best[row] = extra, saving
    for row in (one for one in rows if one in best):
        extra, saving = best[row]
        saving.lines[row.number] = extra
        saving.units[row.number] = row.units
        row.left -= extra
    return [saving for saving in savings if saving.lines]


def _applies(step: Step, offer: Offer, row: _Row, pieces: int) -> bool:
    """Weighed goods get only a percent from 1. A pack gets a unit price only if the offer names that very product."""
    if not row.is_piece:
        return step.pieces == 1 and step.price is None
    if row.is_pack and step.price is not None:
        return step.pieces <= pieces and any(kind == "product" for kind, _ in offer.parts[0].keys & row.keys)
    return step.pieces <= pieces


def _extra_of_step(step: Step, row: _Row, currency: str) -> Decimal:
    """Return what a step adds to a line's savings. Units that other promotions have taken are compared apart."""

    def saving_on(units: int) -> Decimal:
        if step.price is None:
            return round_amount(Fraction(row.price * units) * step.rate, currency)
        return max(row.price - step.price, ZERO) * units

    loose = row.units - sum(units for units, _ in row.reduced)
    return saving_on(loose) + sum(max(saving_on(units) - saved, ZERO) for units, saved in row.reduced)


def _save_on_spend(offer: Offer, rows: list[_Row]) -> _Found:
    """Take a percent or an amount off what is left of the matching lines, if that reaches the minimum."""
    weights = {row: row.left for row in _matching(rows, offer.parts[0])}
    spent = sum(weights.values(), ZERO)
    if spent < offer.minimum:
        return Fraction(), {}
    return Fraction(spent) * offer.rate if offer.amount is None else Fraction(min(offer.amount, spent)), weights


_RULES = {EACH: _save_on_each, GROUP: _save_on_groups, SPEND: _save_on_spend}
