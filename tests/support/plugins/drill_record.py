"""A pytest plugin that records a drill's pass, however pytest was started, and says on what machine a drill ran.

A pass counts only if every test of the drill's file has run and passed.
"""

import tempfile
from contextlib import chdir
from pathlib import Path

import pytest

from store_manager import clocks
from tests.support.drills import record, subjects
from tests.support.drills.conditions import Conditions
from tests.support.plugins.folders import folder_of


def pytest_configure(config):
    config.pluginmanager.register(Recorder(config))


def drill_of(item):
    """Return the name of the drill to which a test belongs, or None."""
    return item.path.stem.removeprefix("drill_") if folder_of(item) == "drills" else None


class DrillRun:
    """The tests of one drill in this process."""

    def __init__(self, drill, config, test_ids):
        self.drill = drill
        self.unpassed = set(test_ids)
        self.has_failed = False
        with chdir(config.rootpath):
            self.digest = subjects.compute_digest(drill)  # now, because files may be edited while the drill runs
        temporary_folder = Path(config.option.basetemp or tempfile.gettempdir())
        self.conditions = Conditions([config.rootpath / ".lab", temporary_folder])

    def describe_conditions(self):
        return "; ".join(f"{name}: {text}" for name, text in self.conditions.describe().items())


class Recorder:
    def __init__(self, config):
        self._config = config
        self._narrowed_drills = set()
        self._run = None
        self._verdicts = []

    def pytest_deselected(self, items):
        self._narrowed_drills.update(map(drill_of, items))

    @pytest.hookimpl(wrapper=True, trylast=True)  # after the wait for other drills of three machines
    def pytest_runtest_protocol(self, item, nextitem):
        drill = drill_of(item)
        if drill and self._run is None:
            test_ids = [other.nodeid for other in item.session.items if other.path == item.path]
            self._run = DrillRun(drill, self._config, test_ids)
        result = yield
        if nextitem is None or nextitem.path != item.path:
            self._end_run()
        return result

    @pytest.hookimpl(wrapper=True, tryfirst=True)  # after pytest has judged an expected failure
    def pytest_runtest_makereport(self):
        report = yield
        if self._run and report.failed:
            self._run.has_failed = True
            report.sections.append(("The machine", self._run.describe_conditions()))
        elif self._run and report.when == "call" and report.passed:
            self._run.unpassed.discard(report.nodeid)
        return report

    def pytest_sessionfinish(self):
        self._end_run()  # it was interrupted
        if hasattr(self._config, "workeroutput"):
            self._config.workeroutput["verdicts"] = self._verdicts

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node):
        self._verdicts += getattr(node, "workeroutput", {}).get("verdicts", [])

    def pytest_terminal_summary(self, terminalreporter):
        for verdict in self._verdicts:
            terminalreporter.write_line(verdict)

    def _end_run(self):
        run = self._run
        if run is None:
            return
        self._run = None
        run.conditions.close()
        with chdir(self._config.rootpath):
            outcome = self._record(run)
        self._verdicts.append(f"The drill {run.drill} {outcome} ({run.describe_conditions()}).")

    def _record(self, run):
        """Return the outcome in words."""
        today = clocks.system_time().date().isoformat()
        if run.has_failed:
            if record.read()[run.drill].digest == run.digest:  # else it is due anyway
                with record.editing() as lines:
                    lines[run.drill].failed_on = today
            return "has failed"
        if run.unpassed or self._is_narrowed(run.drill):
            return "ran only in part, which is not recorded"
        with record.editing() as lines:
            lines[run.drill] = record.Line(run.drill, today, run.digest, **run.conditions.describe())
        return f"has passed, so commit {record.RECORD}"

    def _is_narrowed(self, drill):
        names_a_test = any(f"drill_{drill}.py::" in argument for argument in self._config.args)
        repeats_failures = self._config.getoption("lf", default=False)
        return names_a_test or repeats_failures or drill in self._narrowed_drills
