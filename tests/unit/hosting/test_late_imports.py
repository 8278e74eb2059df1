"""What `run` imports late, and that an upgrade neither misses those modules nor mixes two versions of them."""

import ast
import os
import socket
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest

from store_manager import hosting
from store_manager.hosting.system import version_switch
from tests.support.plugins.skips import needs_linux

pytestmark = [pytest.mark.slow, needs_linux]

START = """
import sys
from store_manager.cli import run
from store_manager.hosting.run import deployments
from store_manager.settings import Settings

with deployments.choose(1).monitoring(Settings()):
    print(*sys.modules)
from store_manager.cli import upgrade_checks
print(*sys.modules)
"""

PAUSE = """
import os, sys
from store_manager.cli import main

def report(*_):
    print(*sys.modules, flush=True)
    os._exit(0)

os.execve = report
main(["run", "--help"])
"""

SWITCH = """
import sys
from unittest.mock import Mock
from store_manager.cli import main, upgrade
from store_manager.hosting.network import shop_certificates
from store_manager.hosting.system import version_switch
from store_manager.hosting.upgrade import self_upgrade as steps
from store_manager.settings import load

shop_certificates.provide_root(load())
steps.data_copies.make_dated = Mock()
for name in ("require_shop_in_checkout", "_fetch", "_download", "await_pause", "_require_no_changes"):
    setattr(steps, name, Mock())
steps.require_room, steps._check, steps.launcher.RESTART_TIMEOUT_S = Mock(return_value=0), Mock(return_value=None), 0
steps.readiness, version_switch.is_store_running = Mock(), Mock(side_effect=[True, *100 * [False]])
at_switch = []
version_switch.switch = version_switch.switch_back = lambda: at_switch.append(set(sys.modules))
for has_others in (False, True):
    steps.member_state = Mock(find=lambda: has_others and Mock(), is_shared=lambda: False)
    try:
        main(["upgrade"])
    except SystemExit as error:
        assert error.code == 1  # no store comes back
assert len(at_switch) == 3
steps.presence.responds(load(), "/counter")
print(*(name for name in set(sys.modules) - at_switch[0] if name.partition(".")[0] not in sys.stdlib_module_names))
"""


def list_modules(code, folder, **variables):
    """Return the names that a new Python prints, for each of its lines."""
    environment = os.environ | {"CASSANDRA_HOSTS": "", "LAB_HOME": str(folder / ".lab")} | variables
    printed = subprocess.check_output([sys.executable, "-c", code], cwd=folder, env=environment, text=True)
    return [set(line.split()) for line in printed.splitlines()]


def list_late_imports(module):
    """Return the modules of the hosting that the functions of a module import."""
    tree = ast.parse(Path(find_spec(module).origin).read_text(encoding="utf-8"))
    functions = [node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef)]
    found = set()
    for node in (node for function in functions for node in ast.walk(function)):
        if isinstance(node, ast.ImportFrom) and node.module.startswith(hosting.__name__):
            is_package = find_spec(node.module).submodule_search_locations
            found |= {f"{node.module}.{alias.name}" if is_package else node.module for alias in node.names}
    return found


def test_a_trial_imports_all_that_one_machine_leaves_out(tmp_path):
    alone, trial = list_modules(START, tmp_path)
    unneeded = {"flask", "zeroconf", "obstore", "store_manager.hosting.run.member_node"}
    assert (unneeded & alone, unneeded - trial) == (set(), set())
    late = {name for module in trial if module.startswith(hosting.__name__) for name in list_late_imports(module)}
    assert "store_manager.hosting.high_availability.discovery" in late
    assert late - trial == {"store_manager.hosting.lab.clusters"}, "the trial imports that one if it has several nodes"


def test_a_run_that_begins_during_a_switch_imports_nothing_of_the_store_until_it_starts_again(tmp_path):
    (tmp_path / version_switch.WORK).mkdir()
    (tmp_path / version_switch.PAUSE).touch()
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with version_switch.locking(tmp_path / version_switch.PAUSE):
        run = subprocess.Popen([sys.executable, "-c", PAUSE], cwd=tmp_path, **pipes)
        said = run.stderr.readline()
    waiting = set(run.communicate()[0].split())
    assert ("waits" in said, "store_manager.cli" in waiting) == (True, True)
    assert not {"store_manager.cli.run", "store_manager.settings", "cassandra"} & waiting


def test_an_upgrade_imports_nothing_after_its_switch(tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        shop = {"STORE_ADDRESS": "127.0.0.1", "HTTP_PORT": str(closed.getsockname()[1])}
        assert list_modules(SWITCH, tmp_path, **shop)[-1] == set()
