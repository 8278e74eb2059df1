"""What an audit finds after tests in which nodes and servers died or slept."""

from __future__ import annotations

from datetime import timedelta

from store_manager.maintenance.audit import runs
from store_manager.maintenance.audit.findings import Code, Finding, GracePeriod


def find_wrong() -> list[Finding]:
    """Return all that is wrong now, with nothing taken for being in flight, once dead rows of listings are removed.

    A call that slept may list an order after recovery has given it up. The repair of the audit removes that row.
    """
    for one in _audit():
        if one.code is Code.LISTING_DEAD:
            assert one.repair is not None
            one.repair()
    return _audit()


def _audit() -> list[Finding]:
    found = runs.run(runs.plan(GracePeriod(timedelta(seconds=-1))))
    return [one for one in found if isinstance(one, Finding)]
