"""Does a batch in waves: all lines take one step before any takes the next, so their plain writes share statements.

1. Prepare each change by the code of the single call. Send the intents, plans and index rows of all.
2. Do each line. It sends its prepared write, which is conditioned on the version that step 1 has seen.
3. List the changes that were made.
4. Delete the plans, except those of writes with an unknown outcome.

Invariant: no prepared write is sent before all of step 1 is stored, and no plan is deleted before all of step 3 is. So
a crash leaves what it leaves of single calls. Step 1 decides nothing: a line that it could not prepare, or whose
condition fails, reads again and goes on alone.

Adjustments, new barcodes, restored products, retried lines and undos always go alone. A count's condition covers only
its stock. If a colleague archives the product or changes its cost during the batch, the count is recorded as if it had
come first.
"""

from __future__ import annotations

from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING, Any

from store_manager.dao import intents as intent_rows
from store_manager.dao import planned_changes as planned_change_rows
from store_manager.dao import shared_writes
from store_manager.database import context
from store_manager.errors import StoreError
from store_manager.services.batches import steps
from store_manager.services.indexes import change_log, indexed_resources
from store_manager.services.requests import outcomes
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.services.batches.lines import Line
    from store_manager.services.indexes.change_plans import PreparedChange


SHARE_OF_PREPARING, SHARE_OF_WRITING = 0.5, 0.9
"""Which part of the time that is left steps 1 and 2 have."""


def run(lines: list[Line], prepare: Callable[[list[Line]], None], do: Callable[[Line], str]) -> None:
    """Do these planned lines, and note their outcomes. `prepare` fills their `prepared`. Raises no `StoreError`."""
    try:
        with steps.share_of_time(SHARE_OF_PREPARING), context.deadline(intent_rows.WRITE_TIMEOUT_S), _sharing_writes():
            prepare(lines)
    except StoreError:  # recovery deletes the plans that were stored
        for line in lines:
            line.prepared.clear()
    changes = [change for line in lines for change in line.prepared.values()]
    with steps.share_of_time(SHARE_OF_WRITING if changes else 1):
        steps.act_on_each(lines, do)
    with suppress(StoreError):  # recovery finishes the plans
        _finish(changes)


def prepare_each[LineT](lines: list[LineT], prepare: Callable[[LineT], None]) -> None:
    """Prepare lines in parallel, because some need a read. A line that fails meets its error again when it is done."""

    def try_to_prepare(line: LineT) -> None:
        with suppress(StoreError):
            prepare(line)

    parallel.run_each(try_to_prepare, lines, at_once=steps.AT_ONCE, pool="batches")


def _finish(changes: list[PreparedChange[Any]]) -> None:
    with _sharing_writes():
        for change in changes:
            if change.is_made:
                change_log.add(change.listed)
                change.tidy_up()
    with _sharing_writes():
        for change in changes:
            if change.is_made is not None and change.plan_id:
                planned_change_rows.delete(change.plan_id)


@contextmanager
def _sharing_writes() -> Iterator[None]:
    with outcomes.preparing():
        with shared_writes.collecting() as parts:
            yield
        indexed_resources.send_by_partition(parts)
