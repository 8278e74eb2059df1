"""The child processes in which the leader repairs, and `run` audits."""

import psutil
import pytest

from store_manager.hosting.system import background_tasks
from store_manager.settings import Settings
from tests.support.hosting import child_tasks
from tests.support.waiting import until


def run(task, *arguments):
    with background_tasks.running(task, Settings(), *arguments, log_level="CRITICAL") as running:
        until(running.has_ended)
    return running


@pytest.mark.slow
def test_a_task_reports_its_progress():
    ended = run(child_tasks.report_each, [0.25, 1.0])
    assert (ended.progress, ended.failure) == (1.0, None)


@pytest.mark.parametrize(
    ("task", "failure"),
    [
        (child_tasks.refuse, "The node is down."),
        (child_tasks.crash, "The task crash has ended with an error, which is in the log."),
    ],
)
def test_a_task_that_fails_says_why(task, failure):
    assert run(task).failure == failure


@pytest.mark.slow
def test_a_task_ends_with_its_block():
    with background_tasks.running(child_tasks.report_pid_and_hang, Settings(), log_level="CRITICAL") as running:
        until(lambda: not running.has_ended() and running.progress)
    assert not psutil.pid_exists(running.progress)
