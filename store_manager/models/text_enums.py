"""The base of the states and reasons that are stored in text columns."""

from enum import StrEnum


class TextEnum(StrEnum):
    """A `StrEnum` whose members also have the `repr` of their text.

    Cassandra returns a plain text where a member was stored. So compare with `==`, never with `is`. Messages and
    digests that are made of a `repr` are the same for both.
    """

    __repr__ = str.__repr__
