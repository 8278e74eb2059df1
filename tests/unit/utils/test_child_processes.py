"""A child process ends in time, and works where the system refuses a limit."""

import mmap
import platform
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from store_manager.errors import Contended
from store_manager.utils import child_processes


def test_a_hung_child_is_ended_and_the_next_call_works(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(child_processes, "MAX_TIME_S", 0.2)
        with pytest.raises(Contended, match="try again"):
            child_processes.call(signal.pause)
    assert child_processes.call(abs, -3) == 3


def test_a_file_is_read_although_the_system_refuses_a_limit(tmp_path, monkeypatch):
    as_on_macos = "import resource\ndef refuse(*_): raise ValueError('not allowed')\nresource.setrlimit = refuse\n"
    (tmp_path / "sitecustomize.py").write_text(as_on_macos)
    monkeypatch.syspath_prepend(tmp_path)
    assert child_processes.call(abs, -3) == 3


def test_a_failure_of_python_itself_is_not_blamed_on_the_file():
    with pytest.raises(subprocess.CalledProcessError):
        child_processes.call(sys.exit, "No module named PIL")


@pytest.mark.skipif(platform.libc_ver()[0] != "glibc", reason="only glibc keeps freed memory in this way")
def test_the_parent_gives_back_its_freed_memory_before_the_child_takes_some():
    def resident_bytes():
        return int(Path("/proc/self/statm").read_text().split()[1]) * mmap.PAGESIZE

    blocks = [b"x" * size for size in [50_000] * 1000]
    blocks = blocks[::20]  # these keep the heap from shrinking
    before = resident_bytes()
    child_processes.call(abs, -3)
    assert resident_bytes() < before - 20_000_000
