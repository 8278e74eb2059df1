"""Which pieces make the groups of offers such as three for two, and kits. The till has the same in `piece-groups.js`.

A group *gains* what it saves beyond the `bases` of its pieces: the exact savings that their rows get without it.
Its parts take its pieces in their order, the dearest first, and a percent is for the last pieces.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from operator import sub
from typing import TYPE_CHECKING, NamedTuple

from store_manager.services.shop.contenders import HUNDRED_PERCENT, Slot

if TYPE_CHECKING:
    from collections.abc import Sequence

    from store_manager.services.shop.contenders import Budget, Contender, Row

_COUNT_BITS = 16
"""Enough for any count of pieces, as each piece takes a step."""
_COUNT_MASK = (1 << _COUNT_BITS) - 1
_TALLIES_PER_STEP = 64
"""A state with more tallies takes more steps."""


@dataclass
class Taken:
    """The units of each row that an offer takes, and its exact saving."""

    units: dict[Row, int] = field(default_factory=dict)
    saving: int = 0


Groups = dict["Contender", Taken]


def form_in_turn(contenders: Sequence[Contender], bases: list[int], rows: list[Row], budget: Budget) -> Groups:
    """Form groups by the simpler rule: each offer in turn, first the one that may gain the most on a piece."""
    free = [row.units for row in rows]
    groups = Groups()
    for contender in sorted(contenders, key=lambda one: -max(map(sub, one.values, bases, strict=True))):
        taken = _take_dearest(contender, bases, free, budget)
        if taken.units:
            groups[contender] = taken
    return groups


def _take_dearest(contender: Contender, bases: list[int], free: list[int], budget: Budget) -> Taken:
    """Make groups of the best `free` pieces, until a group is incomplete or gains nothing."""
    taken = Taken()
    queues = []
    for slot in contender.slots:
        budget.count(1 + len(slot.rows) // 8)
        queues.append(_line_up(contender, slot, bases, free))
        if not queues[-1]:
            return taken
    in_order = list(zip(contender.slots, queues, strict=True))
    narrowest_first = sorted(in_order, key=lambda pair: len(pair[0].rows))
    while found := _fill(in_order, free) or _fill(narrowest_first, free):
        pieces, reduced = found
        budget.count(4 + 2 * len(pieces))
        saving = reduced * contender.rate - (contender.price or 0) * HUNDRED_PERCENT
        if saving <= sum([bases[row.index] * units for row, units in pieces.items()]):
            break
        times = min([free[row.index] // units for row, units in pieces.items()])  # a line may have a billion pieces
        taken.saving += saving * times
        for row, units in pieces.items():
            free[row.index] -= units * times
            taken.units[row] = taken.units.get(row, 0) + units * times
    return taken


def _line_up(contender: Contender, slot: Slot, bases: list[int], free: list[int]) -> list[Row]:
    """Return the free rows for a part, the best one last."""
    rows = [row for row in slot.rows if free[row.index]]
    if contender.price is not None:
        rows.sort(key=lambda row: bases[row.index] - row.price * HUNDRED_PERCENT)
    elif len(contender.slots) == 1:
        rows = [row for row in rows if bases[row.index] <= contender.values[row.index]]
    return rows[::-1]


def _fill(queues: list[tuple[Slot, list[Row]]], free: list[int]) -> tuple[dict[Row, int], int] | None:
    """Return the pieces of the next group and what its reduced pieces cost, or None if it is incomplete."""
    pieces: dict[Row, int] = {}
    reduced = 0
    for slot, queue in queues:
        while queue and not free[queue[-1].index]:
            queue.pop()
        missing = slot.pieces
        for row in reversed(queue):
            units = min(missing, free[row.index] - pieces.get(row, 0))
            if units:
                pieces[row] = pieces.get(row, 0) + units
                reduced += row.price * max(min(missing, slot.reduced) - (missing - units), 0)
                missing -= units
            if not missing:
                break
        if missing:
            return None
    return pieces, reduced


def split(contenders: Sequence[Contender]) -> list[list[Contender]]:
    """Return the offers in sets that share no row with each other, the smallest first."""
    sets: list[tuple[set[Row], list[Contender]]] = []
    for contender in contenders:
        rows, members = set(contender.rows), [contender]
        apart = []
        for other_rows, others in sets:
            if rows.isdisjoint(other_rows):
                apart.append((other_rows, others))
            else:
                rows |= other_rows
                members += others
        sets = [*apart, (rows, members)]
    sets.sort(key=lambda pair: len(pair[0]))
    return [sorted(members, key=lambda one: one.bit) for _, members in sets]


def form_best(contenders: Sequence[Contender], bases: list[int], rows: list[Row], budget: Budget) -> Groups:
    """Return the groups that gain the most together, or those of the simpler rule if the budget is too small."""
    best = None if _is_plain(contenders, bases) else _search(contenders, bases, budget)
    return form_in_turn(contenders, bases, rows, budget) if best is None else best


def _has_shared_rows(contender: Contender) -> bool:
    return sum(len(slot.rows) for slot in contender.slots) > len(contender.rows)


def _is_plain(contenders: Sequence[Contender], bases: list[int]) -> bool:
    """Tell whether the simpler rule is sure to find the best groups."""
    first = contenders[0]
    if len(contenders) > 1 or _has_shared_rows(first):
        return False
    return first.price is not None or not any(bases[row.index] for row in first.rows)


class _Form(NamedTuple):
    """A way to make a group. Beside its reduced pieces, each complete group saves the exact `extra`."""

    contender: Contender
    slots: list[Slot]
    extra: int


def _list_forms(contender: Contender, bases: list[int], budget: Budget) -> list[_Form] | None:
    """Return the one form of an offer, or None if the budget is too small.

    If a piece fits several parts, the other pieces decide whether it gets a percent. Then each choice is a form.
    """
    if contender.price is not None or not _has_shared_rows(contender):
        return [_Form(contender, contender.slots, -(contender.price or 0) * HUNDRED_PERCENT)]
    fills = _list_fills(contender.slots, budget)
    if fills is None:
        return None
    dearest_first: dict[tuple[int, ...], list[Row]] = {}
    for fill in fills:
        key = tuple(sorted(row.index for row in fill))
        if key not in dearest_first or [row.price for row in fill] > [row.price for row in dearest_first[key]]:
            dearest_first[key] = fill
    forms = []
    for fill in dearest_first.values():
        saving = sum(row.price for row in fill[-contender.offer.discounted :]) * contender.rate
        if saving > sum(bases[row.index] for row in fill):
            forms.append(_Form(contender, [Slot(units, 0, [row]) for row, units in Counter(fill).items()], saving))
    return forms


def _list_fills(slots: list[Slot], budget: Budget) -> list[list[Row]] | None:
    """Return each way to give the parts their pieces, or None if the budget is too small."""
    fills: list[list[Row]] = [[]]
    for slot in slots:
        for place in range(slot.pieces):
            if not budget.allows(sum(2 + len(fill) for fill in fills) * len(slot.rows)):
                return None
            fills = [
                [*fill, row]
                for fill in fills
                for row in slot.rows
                if (not place or fill[-1].index <= row.index) and fill.count(row) < row.units
            ]
    return fills


@dataclass(eq=False, slots=True)
class _Tally:
    """Counts the pieces of a part whose groups are still incomplete, in the bits of a state from `shift` on."""

    form: _Form
    slot: Slot
    shift: int
    coming: int
    """The pieces of its rows that the search has not reached."""
    of_form: list[_Tally]
    most: int = 0


type _Trail = tuple[_Trail, Contender, Row, int] | None
"""The pieces that have joined a group, the latest first, with the exact saving that each has added."""

type _States = dict[int, tuple[int, _Trail]]
"""The highest gain for each state of the tallies."""


def _search(contenders: Sequence[Contender], bases: list[int], budget: Budget) -> Groups | None:
    """Try each piece, the dearest first, in each part and in none. Returns None if the budget is too small.

    Of the choices that leave the same incomplete groups, only the best goes on (dynamic programming).
    """
    rows = sorted({row for contender in contenders for row in contender.rows}, key=lambda row: row.index)
    tallies = _list_tallies(contenders, bases, budget) if budget.allows(sum(row.units for row in rows)) else None
    if tallies is None:
        return None
    width = 1 + len({tally for fitting in tallies.values() for tally in fitting}) // _TALLIES_PER_STEP
    states: _States = {0: (0, None)}
    for row in rows:
        fitting = tallies.get(row, [])
        for _ in range(row.units):
            if not budget.allows((1 + len(states)) * len(fitting) * width):
                return None
            states = _add_piece(states, row, fitting, bases[row.index])
        for tally in fitting:
            tally.coming -= row.units
        for tally in fitting:
            if not budget.allows(len(states) * width // 4):
                return None
            states = _keep_completable(states, tally.of_form)
    return _read_trail(states[0][1])


def _list_tallies(contenders: Sequence[Contender], bases: list[int], budget: Budget) -> dict[Row, list[_Tally]] | None:
    """Return the tallies that each row fits, or None if the budget is too small."""
    by_row: dict[Row, list[_Tally]] = {}
    shift = 0
    for contender in contenders:
        forms = _list_forms(contender, bases, budget)
        if forms is None or not budget.allows(sum(4 + len(slot.rows) // 4 for form in forms for slot in form.slots)):
            return None
        for form in forms:
            of_form: list[_Tally] = []
            for slot in form.slots:
                of_form.append(_Tally(form, slot, shift, sum(row.units for row in slot.rows), of_form))
                shift += _COUNT_BITS
            most_groups = min(tally.coming // tally.slot.pieces for tally in of_form)
            for tally in of_form:
                tally.most = most_groups * tally.slot.pieces
                for row in tally.slot.rows:
                    by_row.setdefault(row, []).append(tally)
    return by_row


def _add_piece(states: _States, row: Row, tallies: list[_Tally], base: int) -> _States:
    following = dict(states)
    for tally in tallies:
        contender, shift, pieces = tally.form.contender, tally.shift, tally.slot.pieces
        paid = pieces - tally.slot.reduced
        for state, (gain, trail) in states.items():
            count = state >> shift & _COUNT_MASK
            if count == tally.most:
                continue
            saving = row.price * contender.rate if count % pieces >= paid else 0
            after = state + (1 << shift)
            if count + 1 == pieces and (group := _find_complete_group(after, tally.of_form)):
                after -= group
                saving += tally.form.extra
            gained = gain + saving - base
            if after not in following or gained > following[after][0]:
                following[after] = gained, (trail, contender, row, saving)
    return following


def _find_complete_group(state: int, tallies: list[_Tally]) -> int:
    """Return the part of a state that makes one group, or 0."""
    group = 0
    for tally in tallies:
        if state >> tally.shift & _COUNT_MASK < tally.slot.pieces:
            return 0
        group += tally.slot.pieces << tally.shift
    return group


def _keep_completable(states: _States, tallies: list[_Tally]) -> _States:
    """Return the states in which the coming pieces can still complete the groups of one form."""

    def is_completable(state: int) -> bool:
        counts = [(state >> tally.shift & _COUNT_MASK, tally) for tally in tallies]
        begun = max([(count + tally.slot.pieces - 1) // tally.slot.pieces for count, tally in counts])
        return all(count + tally.coming >= begun * tally.slot.pieces for count, tally in counts)

    of_form = ((1 << _COUNT_BITS * len(tallies)) - 1) << tallies[0].shift
    completable = set(filter(is_completable, {state & of_form for state in states}))
    return {state: best for state, best in states.items() if state & of_form in completable}


def _read_trail(trail: _Trail) -> Groups:
    groups = Groups()
    while trail:
        trail, contender, row, saving = trail
        taken = groups.setdefault(contender, Taken())
        taken.units[row] = taken.units.get(row, 0) + 1
        taken.saving += saving
    return groups
