"""The locations of a chain. They are part of the shop's settings, so a request that names one costs no read."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple
from zoneinfo import ZoneInfo

from store_manager.database import context
from store_manager.errors import Conflict, FieldError, NotFound, OperationNotAllowed, RequestInvalid, field_error
from store_manager.models.locations import ALL, MAIN, MAX_LOCATIONS
from store_manager.services.access import callers
from store_manager.services.shop import set_up_days, shop, validation
from store_manager.services.shop.values import Location, Shop
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from datetime import tzinfo

    from store_manager.services.requests.idempotency_keys import IdempotencyKey


def resolve(text: str | None, param: str = "location", *, allows_closed: bool = False) -> str:
    """Return the code of the open location that a caller's text names. None means the main location.

    Raises `RequestInvalid` for the field `param` if the location is unknown or closed.
    """
    code = MAIN if text is None else clean_code(text)
    if code == MAIN:
        return MAIN
    settings = shop.current()
    found = settings.find_location(code)
    if found is None or (found.closed and not allows_closed):  # another server may just have opened it
        with context.statements(stats=None):
            settings = shop.read()
        found = settings.find_location(code)
    if found is None:
        known = ", ".join(one.location for one in settings.all_locations)
        raise _invalid_error(param, f"names the unknown location {text!r}; the locations are {known}")
    if found.closed and not allows_closed:
        raise _invalid_error(param, f"names the location {code}, which is closed")
    return code


def _invalid_error(param: str, message: str) -> RequestInvalid:
    return RequestInvalid(f"`{param}` {message}.", [FieldError(param, message)])


def clean_code(text: str) -> str:
    """Return the code that a text means: letter case and the spaces around it make no difference."""
    return normalization.trim(text).lower()


def is_allowed(location: str) -> bool:
    """Tell whether the present caller may work at a location. Only a caller without a limit may see `ALL`."""
    caller = callers.caller()
    return caller is None or not caller.locations or location in caller.locations


def require_allowed(*locations: str) -> None:
    """Raise `OperationNotAllowed` unless the present caller may work at one or more of these locations."""
    caller = callers.caller()
    if caller is not None and not any(map(is_allowed, locations)):
        named = "the whole chain" if ALL in locations else " or ".join(locations)
        raise OperationNotAllowed(
            f"Your access is limited to {', '.join(caller.locations)}, and this concerns {named}."
        )


def require_everywhere() -> None:
    """Raise `OperationNotAllowed` unless the present caller may work at every location that the store has."""
    if not is_allowed(ALL) and not all(is_allowed(one.location) for one in shop.current().all_locations):
        require_allowed(ALL)


def resolve_allowed(text: str | None, param: str = "location", *, allows_closed: bool = False) -> str:
    """Return the location as `resolve` does, and raise as `require_allowed`."""
    location = resolve(text, param, allows_closed=allows_closed)
    require_allowed(location)
    return location


def resolve_limit(named: tuple[str, ...]) -> set[str]:
    """Return the codes of the locations to which a key is limited. Raises `RequestInvalid`."""
    return {resolve(text, allows_closed=True) for text in named}


def timezone_of(location: str, default: tzinfo) -> tzinfo:
    """Return the time zone of a location's days. `default` is that of the store."""
    found = shop.current().find_location(location)
    return ZoneInfo(found.timezone) if found and found.timezone else default


def list_timezones(default: tzinfo) -> dict[str, tzinfo]:
    """Return the time zone of each location. `default` is that of the store."""
    return {one.location: timezone_of(one.location, default) for one in shop.current().all_locations}


def get(text: str, settings: Shop | None = None) -> Location:
    """Return a location, open or closed. Raises `NotFound`."""
    found = (settings or shop.read()).find_location(clean_code(text))
    if found is None:
        raise NotFound(f"There is no location {text!r}.")
    return found


def create(values: dict[str, Any], key: IdempotencyKey | None = None, timezone: tzinfo = UTC) -> Location:
    """Add a location, once for each key. `timezone` is that of the store.

    Raises `KeyReused`, `Conflict` if the code is taken or the chain is full, and `RequestInvalid` if the values
    contradict the settings. Also raises as `set_up_days.require_allowed`.
    """
    new = replace(Location.from_json(values), request=(str(key.resource_id), key.digest) if key else ())
    if new.location == ALL:
        raise field_error("location", f"can't be {ALL}: reports use that word for the whole chain")

    def add(before: Shop) -> Shop:
        for one in before.locations:
            if key and one.request[:1] == new.request[:1]:
                key.require_same_request(one.request[1])
                key.mark_replayed()
                return before
        if existing := before.find_location(new.location):
            raise Conflict(f"The location {existing.name} already has the code {new.location}.")
        if len(before.all_locations) >= MAX_LOCATIONS:
            raise Conflict(f"A chain has at most {MAX_LOCATIONS} locations, including the closed ones.")
        set_up_days.require_allowed(None, new, timezone)
        return _with_location(before, new)

    return get(new.location, shop.update(add, partial(set_up_days.describe_change, new.location)))


class ChangedLocation(NamedTuple):
    """A location after a change, and whether that may have changed the reports of past periods."""

    location: Location
    changes_the_past: bool


def change(text: str, changes: dict[str, Any], timezone: tzinfo = UTC) -> ChangedLocation:
    """Change, close or reopen a location. `timezone` is that of the store.

    Raises `NotFound`, `RequestInvalid`, and as `set_up_days.require_allowed`.
    """
    former = shop.current()

    def apply(before: Shop) -> Shop:
        nonlocal former
        former = before
        present = get(text, before)
        given = Location.from_json({"location": present.location, "name": present.name, **changes})
        if given.closed and given.location == MAIN:
            raise field_error("closed", "must be false for the main location: requests without a location use it")
        changed = replace(present, **{name: getattr(given, name) for name in changes})
        set_up_days.require_allowed(present.set_up_until, changed, timezone)
        if not before.locations and changes.keys() == {"set_up_until"}:
            return replace(before, sole_set_up_until=changed.set_up_until)
        return _with_location(before, changed)

    code = clean_code(text)
    after = shop.update(apply, partial(set_up_days.describe_change, code))
    changes_the_past = set_up_days.changes_the_past(code, former, after, timezone_of(MAIN, timezone))
    return ChangedLocation(get(code, after), changes_the_past)


def _with_location(settings: Shop, location: Location) -> Shop:
    others = [one for one in settings.all_locations if one.location != location.location]
    if any(
        normalization.normalize_category(one.name) == normalization.normalize_category(location.name) for one in others
    ):
        raise field_error("name", "is the name of another location")
    if errors := list(validation.find_class_errors(settings, location)):
        raise RequestInvalid("The taxes of this location are not valid.", errors)
    by_code = {one.location: one for one in (*settings.all_locations, location)}
    return replace(settings, locations=tuple(by_code.values()), sole_set_up_until=None)
