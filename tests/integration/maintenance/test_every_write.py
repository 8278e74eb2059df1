"""Every kind of write, at two locations, passes the audit and comes back from incremental backups.

The drill `stories` does the same with the other stories.
"""

import pytest

from tests.support.backed_up_stories import checked_chain, tell_cases
from tests.support.faults.cases import CASES, OPERATIONS


@pytest.mark.timeout(1500)  # its dozens of increments take ten minutes on a slow, busy machine
def test_a_story_of_every_writing_operation_is_audited_backed_up_and_restored(
    app, database, settings, cassandra, tmp_path
):
    with checked_chain(database, settings, cassandra, tmp_path) as chain:
        tell_cases(app, chain, [name for name in CASES if name in OPERATIONS])
