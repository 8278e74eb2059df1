"""A pytest plugin that gives a test the same random input in each run, whichever tests ran before it.

Ids, codes and the module `random` derive from the run's seed and the test's name. A fixture that a file or a folder
shares draws from its own name. Fixtures of the whole session get real random ids, because they name containers and the
like. So do processes that a test starts.

PYTEST_DONT_REWRITE: helpers import this module before pytest loads it as a plugin.
"""

import os
import random
import threading
from collections import Counter
from contextlib import contextmanager
from types import SimpleNamespace

import pytest

DEFAULT_SEED = 1

_true_urandom = os.urandom
_dice_in_use = []
"""Those of the running test, and after them those of the shared fixtures that it is setting up."""

_setups = Counter()
"""How often this process has set up each shared fixture. A second setup must not repeat the ids of the first."""


def unique_suffix():
    """Return the end of a name for what outlives the rows of a test, such as a keyspace. No other run has it."""
    return _true_urandom(6).hex()


class Dice:
    """The random bytes of one test or fixture. Background threads don't change what its own thread draws."""

    def __init__(self, name):
        self._process_id = os.getpid()
        self._thread = threading.current_thread()
        self._of_own_thread = random.Random(f"{name} ids")
        self._of_other_threads = random.Random(f"{name} threads")

    def urandom(self, size):
        if os.getpid() != self._process_id:  # a fork would repeat the ids of its parent
            return _true_urandom(size)
        if threading.current_thread() is self._thread:
            return self._of_own_thread.randbytes(size)
        return self._of_other_threads.randbytes(size)


@contextmanager
def drawing_from(name):
    """Derive all that is random from a name."""
    _dice_in_use.append(Dice(name))
    former_state = random.getstate()
    random.seed(name)
    try:
        yield
    finally:
        random.setstate(former_state)
        _dice_in_use.pop()


@contextmanager
def drawing_truly():
    _dice_in_use.append(SimpleNamespace(urandom=_true_urandom))
    try:
        yield
    finally:
        _dice_in_use.pop()


def _urandom(size):
    innermost = _dice_in_use[-1:]  # a copy, because another thread may end the test
    return innermost[0].urandom(size) if innermost else _true_urandom(size)


def pytest_addoption(parser):
    parser.addoption(
        "--seed",
        "--order-seed",
        type=int,
        default=DEFAULT_SEED,
        help="choose the order of the tests, and their ids",
    )


def pytest_configure(config):
    patch = pytest.MonkeyPatch()
    patch.setattr(os, "urandom", _urandom)  # for `uuid4`
    patch.setattr(random, "_urandom", _urandom)  # for `secrets`
    config.add_cleanup(patch.undo)


def pytest_report_header(config):
    return f"Order and ids of the tests: --seed={config.option.seed}"


def pytest_terminal_summary(terminalreporter, config):
    terminalreporter.write_line(pytest_report_header(config))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    with drawing_from(f"{item.config.option.seed} {item.nodeid}"):
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(fixturedef, request):
    if fixturedef.scope == "function":
        return (yield)
    if fixturedef.scope == "session":
        with drawing_truly():
            return (yield)
    name = f"{request.config.option.seed} {request.node.nodeid} {fixturedef.baseid} {fixturedef.argname}"
    _setups[name] += 1
    with drawing_from(f"{name} {_setups[name]}"):
        return (yield)
