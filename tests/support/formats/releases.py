"""The releases, and the stores that are frozen of them."""

from dataclasses import dataclass

COMMITS = {
    "0.1.0-first": "7af6d83",
    "0.1.0": "ad2872d",
    "1.0.0": "1b4ecfe",
    "1.1.0": "ee3c0178",
    "1.2.0": "0146a8d1",
    "1.3.0": "a6b444c3",
    "1.4.0": "6ec018a6",
    "1.5.0": "d3fcba5d",
}
"""Oldest first. Two releases report the version 0.1.0."""


def is_at_least(release, other):
    return list(COMMITS).index(release) >= list(COMMITS).index(other)


@dataclass(frozen=True)
class History:
    """The releases that a store has lived through."""

    release: str
    """Its server made the last writes, and showed what the tests compare."""
    upgraded_from: str = ""
    """This release created the store, and the upgrade from it is finished."""
    synced_by: str = ""
    """The `schema sync` of this later release has run beside the server, and the upgrade is not finished."""

    @property
    def has_backup(self):
        return is_at_least(self.synced_by or self.release, "1.0.0")

    @property
    def has_till(self):
        return is_at_least(self.release, "0.1.0") and not (self.upgraded_from or self.synced_by)


HISTORIES = {
    **{release: History(release) for release in COMMITS},
    "0.1.0-unfinished-to-1.0.0": History("0.1.0", synced_by="1.0.0"),
    "1.0.0-unfinished-to-1.1.0": History("1.0.0", synced_by="1.1.0"),
    "1.4.0-unfinished-to-1.5.0": History("1.4.0", synced_by="1.5.0"),
    "1.5.0-upgraded-from-1.4.0": History("1.5.0", upgraded_from="1.4.0"),
}
"""By the name of the frozen store."""
