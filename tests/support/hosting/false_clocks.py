"""A false clock for the processes that get its environment, by Debian's libfaketime. The machine's clock stays."""

import os
from pathlib import Path

LIBRARY = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
CACHED_S = 2
"""How long a process may keep the former offset. Meanwhile the processes disagree, unlike under a real clock."""


class FalseClock:
    def __init__(self, folder):
        folder.mkdir()
        # Version 0.9.10 breaks `time.sleep`.
        (folder / "sitecustomize.py").write_text(
            "import select, time\ntime.sleep = lambda s: select.select([], [], [], s)"
        )
        (folder / "timedatectl").symlink_to("/bin/false")  # the network confirms only the machine's clock
        self._file = folder / "offset"
        self.set(0)
        self.environment = {
            "LD_PRELOAD": str(LIBRARY),
            "FAKETIME_TIMESTAMP_FILE": str(self._file),
            "FAKETIME_CACHE_DURATION": "1",
            "DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0",
            "NO_FAKE_STAT": "1",
            "PYTHONPATH": f"{folder}:{os.environ.get('PYTHONPATH', '')}",
            "PATH": f"{folder}:{os.environ['PATH']}",
        }

    def set(self, days):
        self._file.with_suffix(".new").write_text(f"{days:+}d\n")
        self._file.with_suffix(".new").replace(self._file)
