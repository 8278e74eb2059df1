"""A pytest plugin that writes how long each file of tests took, with its fixtures."""

from collections import Counter
from pathlib import Path


def pytest_addoption(parser):
    parser.addoption("--file-durations", type=Path, metavar="FILE", help="write the seconds of each test file to FILE")


def pytest_terminal_summary(terminalreporter, config):
    path = config.option.file_durations
    if path is None or hasattr(config, "workerinput"):
        return
    seconds = Counter()
    for reports in terminalreporter.stats.values():
        for report in reports:
            if hasattr(report, "duration"):  # warnings and deselected tests are listed there, too
                seconds[report.nodeid.partition("::")[0]] += report.duration
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("".join(f"{total:7.1f} s  {file}\n" for file, total in seconds.most_common()))
