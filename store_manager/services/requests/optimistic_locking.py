"""Optimistic locking: whether a resource has the version that a caller expects."""

from store_manager.errors import VersionStale

ABSENT, UNKNOWN_VERSION, EXISTING = 0, -1, -2
"""Expected versions beside real ones: there is nothing yet, a version that nothing ever has, any that there is."""


def check_version(current: int, expected: int | None) -> None:
    """Raise `VersionStale` if the caller expects another version than the current one; None accepts any."""
    if expected is not None and not is_expected(current, expected):
        raise version_stale_error(current, expected)


def is_expected(current: int, expected: int) -> bool:
    """Tell whether a resource has the expected version; one that does not exist has version 0."""
    return current == expected or (expected == EXISTING and current > 0)


def version_stale_error(current: int, expected: int | None) -> VersionStale:
    """Return the error for a resource that has not the expected version."""
    if expected == EXISTING:
        return VersionStale("There is no such resource yet.", current=current)
    if expected == ABSENT:
        return VersionStale("The resource exists already.", current=current)
    if expected == UNKNOWN_VERSION:
        # nginx weakens the ETags of what it compresses, and a weak one never matches (RFC 9110, 13.1.1).
        message = "This is not an ETag of the resource. If a proxy has added W/ in front, remove that."
        return VersionStale(message, current=current)
    return VersionStale("The resource has changed since it was read.", expected=expected, current=current)
