"""Tasks for `background_tasks`. A child process can't import them from a file of tests."""

import os
import threading

from store_manager.errors import DatabaseUnavailable, NodeError


def report_each(_settings, report, numbers):
    for number in numbers:
        report(number)


def refuse(_settings, _report):
    raise NodeError("The node is down.")


def crash(_settings, _report):
    raise RuntimeError


def report_pid_and_hang(_settings, report):
    report(os.getpid())
    threading.Event().wait()


def miss_database(*_):
    raise DatabaseUnavailable("No Cassandra node responds; check CASSANDRA_HOSTS")
