"""The settings of the garbage collector and of the allocator."""

from __future__ import annotations

import gc
import platform
import socket
import ssl
import subprocess
import sys

import pytest

from store_manager import readiness
from store_manager.hosting.server import memory
from store_manager.settings import Settings


@pytest.mark.slow
def test_existing_objects_are_excluded_from_later_collections() -> None:
    gc.unfreeze()  # the test run has frozen its own objects
    before, thresholds = gc.get_freeze_count(), gc.get_threshold()
    try:
        memory.tune_garbage_collector()
        assert gc.get_freeze_count() > before + 10_000
    finally:
        gc.unfreeze()
        gc.set_threshold(*thresholds)


READ_SEGMENTS = """
import psutil
from store_manager.hosting.server import memory

def measure_mb():
    return psutil.Process().memory_info().rss // 2**20

memory.return_large_blocks()
before_mb = measure_mb()
for _ in range(3):
    segment = b"x" * 16 * 2**20
    del segment
print(measure_mb() - before_mb)
rows = [b"x" * 2000 + bytes(1) * number for number in range(4000)]
del rows[:-1]  # the last one keeps the heap from shrinking
memory.return_free_memory()
print(measure_mb() - before_mb)
"""


@pytest.mark.skipif(platform.libc_ver()[0] != "glibc", reason="needs glibc")
def test_what_a_start_has_freed_goes_back_to_the_system() -> None:
    kept_mb = subprocess.check_output([sys.executable, "-c", READ_SEGMENTS]).split()
    assert [int(size) < 4 for size in kept_mb] == [True, True]  # each step has used 16 MB


def test_waiting_for_the_store_loads_no_certificate_authorities(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ssl.SSLContext, "load_default_certs", lambda *_: pytest.fail("each load takes a megabyte"))
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        assert not readiness.is_ready(Settings(http_port=closed.getsockname()[1]))
