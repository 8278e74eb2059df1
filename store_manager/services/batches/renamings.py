"""Renames a category, a brand, a tag or a customer group, with its promotions.

1. Note the renaming in the shop's settings. This decides it: from here on, both names get the same offers.
2. Give each product on sale, or each customer, the new name.
3. Give the promotions the new name.
4. Note the end.

Each step can be repeated, also by several processes at once. The same request goes on where a crash or its deadline has
stopped it, and so does `catch_up`. What is not rewritten, such as an archived product, follows by `former_names`.
"""

from __future__ import annotations

import math
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from store_manager import clocks
from store_manager.dao import group_members as member_rows
from store_manager.dao import listings as listing_rows
from store_manager.database import context
from store_manager.errors import Conflict, DatabaseUnavailable, NotFound, OutcomeUnknown
from store_manager.models.batches import LineOutcome
from store_manager.models.claims import ResourceState
from store_manager.models.shop import CUSTOMER_GROUP
from store_manager.services.batches import waves
from store_manager.services.batches.lines import VALUES, Line
from store_manager.services.catalogue import products, selections
from store_manager.services.customers import users
from store_manager.services.requests.paging import Page, read_page
from store_manager.services.shop import facets, former_names, locations, minimums, promotions, shop
from store_manager.services.shop.former_names import Renaming
from store_manager.services.system import leases, upgrades
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.services.requests.idempotency_keys import IdempotencyKey
    from store_manager.services.shop.values import Shop
    from store_manager.services.unique_values.resources import UniqueResource

INTERVAL_S = 15.0

MAX_KEPT = 200
"""How many renamings the settings remember. Each version of the settings stores them."""

_PAGE_SIZE = 100
_PAGE_DEADLINE_S = 30.0
_SHARE_OF_MOVING = 0.6
"""After this part of its time, a request begins no further page."""


@dataclass(frozen=True)
class _Members:
    """The products of a facet's names, or the customers of the groups."""

    facet: facets.Facet
    resource: UniqueResource[Any]
    walk_of: Callable[[str], Callable[..., listing_rows.Walk]]

    def read_pages(self, name: str) -> Iterator[list[Any]]:
        """Yield the active rows with a name, a page at a time. A page may be empty."""

        def keep(row: Any) -> bool:
            return row.state == ResourceState.ACTIVE and self.find_name(row, name) is not None

        def read(cursor: str | None) -> Page[Any]:
            return read_page(
                self.walk_of(name), self.resource.rows.find_many, cursor=cursor, limit=_PAGE_SIZE, keep=keep
            )

        page = read(None)
        yield page.items
        while page.next:
            page = read(page.next)
            yield page.items

    def find_name(self, row: Any, name: str) -> str | None:
        """Return a name as a row spells it, or None if the row lacks it."""
        return next((own for own in self.facet.names_of(row) if former_names.is_same(own, name)), None)

    def rename(self, row: Any, renaming: Renaming) -> dict[str, Any]:
        """Return the column and the value of a row with the new name."""
        names = (renaming.name if renaming.replaces(own) else own for own in self.facet.names_of(row))
        return self.facet.values_for(filter(None, names))


def _walk_products(facet: facets.Facet, name: str) -> Callable[..., listing_rows.Walk]:
    return selections.Selection({facet: frozenset([facets.key_of(name)])}).choose_walk()


_MEMBERS = {
    **{one.name: _Members(one, products.PRODUCTS, partial(_walk_products, one)) for one in facets.OF_GOODS},
    CUSTOMER_GROUP: _Members(
        facets.Facet("customer group", "customer groups", "customer_group"),
        users.USERS,
        lambda name: partial(member_rows.walk, normalization.normalize_category(name)),
    ),
}


def rename(wanted: Renaming, key: IdempotencyKey | None = None, *, may_merge: bool = False) -> Renaming:
    """Begin a renaming or go on with it, and return it. It has no `ended_at` if the request could not finish it.

    Raises `UpgradeUnfinished`, `OperationNotAllowed`, and `NotFound` if nothing has the former name. Raises `Conflict`
    if the new name is in use without `may_merge`, or if another renaming of either name is running. Raises `KeyReused`.
    """
    upgrades.require_finished("A renaming")
    locations.require_everywhere()
    if key:
        wanted = replace(wanted, request_id=key.resource_id, request_digest=key.digest)
    settings = shop.update(partial(_begin, wanted, key, may_merge=may_merge))
    renaming = _find_first_call(settings, key) or _find_latest(settings, wanted) or wanted
    time_left_s = context.remaining_s()
    with suppress(DatabaseUnavailable, OutcomeUnknown):  # it is decided, and `catch_up` finishes it
        return _finish(renaming, reserve_s=time_left_s * (1 - _SHARE_OF_MOVING) if time_left_s else 0)
    return renaming


def catch_up() -> None:
    """Finish the renamings that are running."""
    for renaming in shop.current().running_renamings:
        with leases.hold("renamings") as is_mine:
            if is_mine:
                _finish(renaming, reserve_s=0)


def _begin(wanted: Renaming, key: IdempotencyKey | None, settings: Shop, *, may_merge: bool) -> Shop:
    """Return the settings with a renaming, or as they are for a repeated request."""
    if key and (first := _find_first_call(settings, key)):
        key.require_same_request(first.request_digest)
        key.mark_replayed()
        return settings
    noun = _MEMBERS[wanted.subject].facet.name
    latest = _find_latest(settings, wanted)
    if latest and latest.ended_at is None:
        return settings
    for other in settings.running_renamings:
        if other.subject == wanted.subject and (other.concerns(wanted.former) or other.concerns(wanted.name)):
            raise Conflict(f"The {noun} {other.former} is still being renamed. Try again in a minute.")
    if _find_spelling(settings, wanted.subject, wanted.former) is None:
        if latest:
            return settings
        raise NotFound(f"There is no {noun} {wanted.former}.")
    if wanted.name and not wanted.only_respells and (taken := _find_spelling(settings, wanted.subject, wanted.name)):
        if not may_merge:
            message = f"There is a {noun} {taken} already. With `merge`, both become one and share their offers."
            raise Conflict(message, param="merge")
        wanted = replace(wanted, name=taken)
    settings = minimums.follow(settings, wanted)
    ended = [one for one in settings.renamings if one.ended_at]
    forgotten = ended[: max(len(ended) + 1 - MAX_KEPT, 0)]
    return replace(settings, renamings=(*(one for one in settings.renamings if one not in forgotten), wanted))


def _find_first_call(settings: Shop, key: IdempotencyKey | None) -> Renaming | None:
    return next((one for one in settings.renamings if key and one.request_id == key.resource_id), None)


def _find_latest(settings: Shop, wanted: Renaming) -> Renaming | None:
    """Return the last renaming of the former name, if it has the wanted result."""
    for one in reversed(settings.renamings):
        if one.subject == wanted.subject and former_names.is_same(one.former, wanted.former):
            has_merged = not wanted.only_respells and former_names.is_same(one.name, wanted.name)
            return one if has_merged or one.name == wanted.name else None
    return None


def _find_spelling(settings: Shop, subject: str, name: str) -> str | None:
    """Return a name as a member spells it, or else a promotion that has not ended. Return None if it is not in use."""
    members = _MEMBERS[subject]
    for page in members.read_pages(name):
        if page:
            return members.find_name(page[0], name)
    named = (text for one in promotions.list_standing(settings) for text in former_names.list_names(one, subject))
    return next((text for text in named if former_names.is_same(text, name)), None)


def _finish(renaming: Renaming, reserve_s: float) -> Renaming:
    """Do steps 2 to 4, as long as more than `reserve_s` are left."""
    if renaming.ended_at or not _move_all(renaming, reserve_s):
        return renaming
    settings = shop.read()
    while renaming in settings.renamings:  # again if a colleague has just given a promotion the former name
        promotions.rename_all(renaming)
        settings = shop.update(partial(_end, renaming))
    return replace(renaming, ended_at=clocks.now())


def _end(renaming: Renaming, settings: Shop) -> Shop:
    if promotions.find_unrenamed(settings, renaming):
        return settings
    ended = replace(renaming, ended_at=clocks.now())
    return replace(settings, renamings=tuple(ended if one == renaming else one for one in settings.renamings))


def _move_all(renaming: Renaming, reserve_s: float) -> bool:
    """Go through the members until none has the former name. Return False if the time is over first."""
    members, has_moved = _MEMBERS[renaming.subject], True
    while has_moved:
        has_moved = False
        for page in members.read_pages(renaming.former):
            if not (rows := [row for row in page if renaming.replaces(members.find_name(row, renaming.former))]):
                continue
            if renaming not in shop.read().renamings:  # another process has ended it, and the name is free again
                return True
            if (context.remaining_s() or math.inf) < reserve_s:
                return False
            _move(members, rows, renaming)
            has_moved = True
    return True


def _move(members: _Members, rows: list[Any], renaming: Renaming) -> None:
    """Give rows the new name, unless they have changed since they were read. Raises `DatabaseUnavailable`."""
    resource = members.resource
    values = [members.rename(row, renaming) for row in rows]
    lines = [Line(number, product_id=resource.id_of(row)) for number, row in enumerate(rows)]

    def prepare(line: Line) -> None:
        line.prepared[VALUES] = resource.prepare_update(rows[line.number], values[line.number])

    def write(line: Line) -> str:
        prepared = line.prepared.pop(VALUES, None)
        is_changed = prepared.send() if prepared else resource.update(rows[line.number], values[line.number])
        return LineOutcome.CHANGED if is_changed else LineOutcome.UNCHANGED

    with context.deadline(_PAGE_DEADLINE_S):
        waves.run(lines, lambda some: waves.prepare_each(some, prepare), write)
    if problem := next((line.problem for line in lines if line.problem), None):
        raise DatabaseUnavailable(problem.message)
