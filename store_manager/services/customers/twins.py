"""Finds twins: customers with the same name or phone number. The store refuses none, as families share both."""

from __future__ import annotations

import re
from collections import defaultdict
from dataclasses import dataclass
from itertools import chain, islice
from typing import TYPE_CHECKING

from store_manager.dao import scans as scanned_rows
from store_manager.models.claims import ResourceState
from store_manager.services.customers.users import SEARCH
from store_manager.services.text import phones
from store_manager.services.text.normalization import fold

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterator
    from uuid import UUID

    from store_manager.models.users import User


MAX_TWINS = 5
"""How many twins of one contact are offered."""

MAX_SEARCHED = 50
"""Up to how many contacts are looked up in the search index. For more, it is quicker to read all customers once."""

MAX_CANDIDATES = 500
"""How many customers are read for one name or number. Thousands may have words that begin alike."""

_USERS_PER_PAGE = 50
_WORD = re.compile(r"[^\W_]+")


@dataclass(frozen=True, slots=True)
class Contact:
    """A name and a phone, in the form in which they are compared."""

    name: str
    """Its words in alphabetical order, without capitals, accents and punctuation."""
    numbers: frozenset[phones.Number]

    @classmethod
    def of(cls, name: str | None, phone: str | None) -> Contact:
        """Read what somebody has typed."""
        return cls(" ".join(sorted(_WORD.findall(fold(name or "")))), phones.read_numbers(phone or ""))

    def has_name_of(self, other: Contact) -> bool:
        """Tell whether both have a name, and it is the same."""
        return bool(self.name) and self.name == other.name

    def has_phone_of(self, other: Contact) -> bool:
        """Tell whether both have a number in common."""
        return any(own.is_same(number) for own in self.numbers for number in other.numbers)


@dataclass(frozen=True)
class Twin[T]:
    """A customer, or a row of a file, and what it has in common with a contact."""

    owner: T
    same_name: bool
    same_phone: bool


class Directory[T]:
    """Contacts in memory, each with its owner. The time to find a twin does not grow with their number."""

    def __init__(self) -> None:
        self._entries: dict[tuple[str, str], list[tuple[Contact, T]]] = defaultdict(list)

    def add(self, contact: Contact, owner: T) -> None:
        """Add a contact. Thousands may share a name, or the shop's own number, so only the first are kept for each."""
        for key in _keys_of(contact):
            if len(self._entries[key]) < MAX_TWINS:
                self._entries[key].append((contact, owner))

    def find(self, wanted: Contact) -> list[Twin[T]]:
        """Return the twins of a contact: first those with its name and phone, then its phone, then its name."""
        entries = {id(owner): (one, owner) for key in _keys_of(wanted) for one, owner in self._entries.get(key, ())}
        compared = (Twin(owner, wanted.has_name_of(one), wanted.has_phone_of(one)) for one, owner in entries.values())
        twins = [twin for twin in compared if twin.same_name or twin.same_phone]
        return sorted(twins, key=lambda twin: (not twin.same_phone, not twin.same_name))[:MAX_TWINS]


def _keys_of(contact: Contact) -> list[tuple[str, str]]:
    """Return the pairs of a name and a number under which a contact is kept. Either may be empty."""
    nationals = sorted({number.national for number in contact.numbers})
    return [(name, national) for name in {contact.name, ""} for national in (*nationals, "") if name or national]


def find(name: str | None, phone: str | None) -> list[Twin[User]]:
    """Return the likeliest twins of a name and a phone."""
    contact = Contact.of(name, phone)
    return read_directory([contact]).find(contact)


def read_directory(contacts: Collection[Contact]) -> Directory[User]:
    """Return a directory of the customers who may be twins of these contacts."""
    distinct = dict.fromkeys(contacts)
    candidates = chain.from_iterable(map(_search_twins, distinct)) if len(distinct) <= MAX_SEARCHED else _scan()
    wanted_keys = {key for contact in contacts for key in _keys_of(contact)}
    directory: Directory[User] = Directory()
    added: set[UUID] = set()
    for user in candidates:
        contact = _contact_of(user)
        if user.user_id not in added and not wanted_keys.isdisjoint(_keys_of(contact)):
            added.add(user.user_id)
            directory.add(contact, user)
    return directory


def _contact_of(user: User) -> Contact:
    return Contact.of(user.name, user.phone)


def _scan() -> Iterator[User]:
    return (user for page in scanned_rows.scan_users() for user in page.items if user.state == ResourceState.ACTIVE)


def _search_twins(contact: Contact) -> Iterator[User]:
    for ending in {number.ending for number in contact.numbers}:
        yield from _search(ending, contact.has_phone_of)
    if contact.name:
        yield from _search(contact.name, contact.has_name_of)


def _search(text: str, is_twin: Callable[[Contact], bool]) -> Iterator[User]:
    candidates = islice(_walk_matches(text), MAX_CANDIDATES)
    return (user for user in candidates if user.state == ResourceState.ACTIVE and is_twin(_contact_of(user)))


def _walk_matches(text: str) -> Iterator[User]:
    cursor = None
    while True:
        page = SEARCH.find_page(text, cursor=cursor, limit=_USERS_PER_PAGE)
        yield from page.items
        cursor = page.next
        if cursor is None:
            return
