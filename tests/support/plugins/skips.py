"""A pytest plugin that says why tests were skipped, and can fail the run if a skip was unexpected.

A test that starts a missing program is skipped with the name of its package (`tests/support/programs.py`).
A test of `make test` that needs Linux, or an address beside 127.0.0.1, takes one of the marks here.
"""

import socket
import sys
from collections import defaultdict

import pytest

from tests.support import programs

EXPECTED = ("needs CAP_SYS_NICE", "a cluster can't be cut in two here")
"""These tests need kernel privileges, which `.ci/run` can't install."""


def has_loopback_network():
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.7.200", 0))
        except OSError:
            return False
    return True


needs_linux = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")
needs_loopback_network = pytest.mark.skipif(not has_loopback_network(), reason="needs addresses beside 127.0.0.1")


def pytest_addoption(parser):
    parser.addoption("--fail-on-skip", action="store_true", help="fail if a test is skipped, except for privileges")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    error = call.excinfo and call.excinfo.value
    is_program = isinstance(error, FileNotFoundError) and error.filename in programs.PACKAGES
    if is_program and (reason := programs.describe_missing(error.filename)):
        report.outcome = "skipped"
        report.longrepr = (str(item.path), item.location[1], reason)
    return report


def pytest_sessionfinish(session):
    if find_unexpected(session.config) and session.exitstatus == pytest.ExitCode.OK:
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


@pytest.hookimpl(wrapper=True, tryfirst=True)  # below the list of failures
def pytest_terminal_summary(terminalreporter, config):
    yield
    files = defaultdict(list)
    for report in terminalreporter.stats.get("skipped", []):
        files[report.longrepr[2].removeprefix("Skipped: ")].append(report.nodeid.partition("::")[0].rpartition("/")[2])
    for reason, names in sorted(files.items()):
        terminalreporter.write_line(f"Skipped {len(names)} in {', '.join(sorted(set(names)))}: {reason}", yellow=True)
    for report in find_unexpected(config):
        terminalreporter.write_line(f"UNEXPECTED SKIP {report.nodeid}: {report.longrepr[2]}", red=True)


def find_unexpected(config):
    if not config.option.fail_on_skip or hasattr(config, "workerinput"):
        return []
    skipped = config.pluginmanager.get_plugin("terminalreporter").stats.get("skipped", [])
    return [report for report in skipped if not any(reason in report.longrepr[2] for reason in EXPECTED)]
