"""A pytest plugin that says what a run has cost, and on which Cassandra."""

import os
from collections import Counter
from pathlib import Path

import pytest

CASSANDRA = pytest.StashKey[str]()
"""Which Cassandra the fixture `cassandra` has chosen, in words."""


def pytest_addoption(parser):
    parser.addoption("--file-durations", type=Path, metavar="FILE", help="write the seconds of each test file to FILE")


def pytest_sessionfinish(session):
    if hasattr(session.config, "workeroutput"):
        session.config.workeroutput["cassandra"] = session.config.stash.get(CASSANDRA, None)


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node):
    if chosen := getattr(node, "workeroutput", {}).get("cassandra"):
        node.config.stash[CASSANDRA] = chosen


def pytest_terminal_summary(terminalreporter, config):
    if hasattr(config, "workerinput"):
        return
    if chosen := config.stash.get(CASSANDRA, None):
        terminalreporter.write_line(f"Cassandra: {chosen}.")
    # Workers and their embedded nodes have ended by now, so they count as children.
    terminalreporter.write_line(f"CPU time: {sum(os.times()[:4]):.0f} s, without containers and nodes that stay up.")
    if path := config.option.file_durations:
        seconds = Counter()
        for reports in terminalreporter.stats.values():
            for report in reports:
                if hasattr(report, "duration"):  # warnings and deselected tests are listed there, too
                    seconds[report.nodeid.partition("::")[0]] += report.duration
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("".join(f"{total:7.1f} s  {file}\n" for file, total in seconds.most_common()))
