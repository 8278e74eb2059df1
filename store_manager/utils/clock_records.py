"""What `run` remembers of the machine's clock, and when it suspects a clock error (ADR 048). Times count from 1970."""

from __future__ import annotations

import json
import os
import time
import zlib
from dataclasses import asdict, dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path

from store_manager import clocks

VARIABLE = "LAB_CLOCK_RECORD"
"""`run` names the record's file to its processes by this variable."""

DAY_S = 24 * 3600
MIN_LEAP_S = 15 * 60
LONG_PAUSE_S = 7 * DAY_S
"""The first guards expire after this time."""

REMEMBERED_S = 30 * DAY_S
_UNSEEN_S = 15
"""How long a leap or a crash may be from the nearest saved reading."""


def read_clocks() -> tuple[float, float]:
    """Return the machine's time, and its uptime. Nobody can set the uptime, and it goes on while a laptop sleeps."""
    return clocks.system_time().timestamp(), time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


def to_moment(time_s: float) -> datetime:
    """Return a time of the record as naive UTC."""
    return datetime.fromtimestamp(time_s, UTC).replace(tzinfo=None)


@dataclass
class ClockRecord:
    """The last reading of the clocks, and the work that earlier readings have left."""

    seen_s: float
    uptime_s: float
    written_s: float = 0
    """The latest time that a write on the node may have."""
    leaps: list[tuple[float, float, bool]] = field(default_factory=list)
    """For each recent leap: where it ended, its size, and whether the store was off meanwhile."""
    doubted_s: float = 0
    """How far the clock is ahead of the time that it would show without its suspect leaps."""
    doubt_left_s: float = 0
    wrong_spans: list[tuple[float, float]] = field(default_factory=list)
    """The sales of these times have yet to be flagged."""
    set_back_from_s: float = 0
    """Until the derived data are reset: the `written_s` of the former node."""
    repairs_due: int = 0

    @classmethod
    def read(cls, path: Path) -> ClockRecord | None:
        """Return the record in a file, or None if that is missing or damaged."""
        try:
            checksum, _, text = path.read_bytes().partition(b" ")
            return cls(**json.loads(text)) if int(checksum) == zlib.crc32(text) else None
        except OSError, ValueError, TypeError:
            return None

    def encode(self) -> str:
        """Return the text that `read` takes."""
        text = json.dumps(asdict(self))
        return f"{zlib.crc32(text.encode())} {text}"

    def observe(self, now_s: float, uptime_s: float, *, was_off: bool = False) -> None:
        """Take the next reading. If the store `was_off`, nothing tells how much time has really passed."""
        passed_s = 0 if was_off else uptime_s - self.uptime_s
        expected_s, self.seen_s, self.uptime_s = self.seen_s + passed_s, now_s, uptime_s
        self.written_s = max(self.written_s, now_s)
        self.doubt_left_s = max(self.doubt_left_s - passed_s, 0)
        self.doubted_s = self.doubted_s if self.doubt_left_s else 0
        self.repairs_due += passed_s > LONG_PAUSE_S
        if abs(now_s - expected_s) > MIN_LEAP_S:
            self._note_leap(expected_s, now_s, was_off=was_off)

    def _note_leap(self, from_s: float, to_s: float, *, was_off: bool) -> None:
        size_s = to_s - from_s
        is_usual_pause = was_off and 0 < size_s <= LONG_PAUSE_S
        if is_usual_pause and not self.doubted_s:
            return
        self.leaps = [leap for leap in self.leaps if abs(from_s - leap[0]) < REMEMBERED_S]
        for index, (wrong_since_s, former_s, had_been_off) in reversed(list(enumerate(self.leaps))):
            slack_s = abs(size_s) / 2 if was_off or had_been_off else MIN_LEAP_S
            if size_s * former_s < 0 and -MIN_LEAP_S <= size_s + former_s <= slack_s:  # this leap corrects that one
                del self.leaps[index:]
                self.wrong_spans.append((wrong_since_s - _UNSEEN_S, from_s + _UNSEEN_S))
                self.doubted_s = self.doubt_left_s = 0
                self.repairs_due += 1
                return
        if is_usual_pause:
            return
        self.leaps.append((to_s, size_s, was_off))
        if -LONG_PAUSE_S <= size_s < 0:  # the clock may have been ahead since a boot that looked like a night
            self.wrong_spans.append((to_s, from_s))
        if not 0 < size_s <= DAY_S:  # a virtual machine that was paused for a night leaps, too
            self.doubted_s += size_s
            self.doubt_left_s = self.doubt_left_s or DAY_S
            self.repairs_due += 1


def find_suspected_error() -> timedelta:
    """Return how far the clock may be ahead (negative: behind). Zero if no error is suspected, and outside `run`."""
    path = os.environ.get(VARIABLE)
    if not path or not (record := ClockRecord.read(Path(path))):
        return timedelta(0)
    record.observe(*read_clocks())  # `run` may not have seen the leap yet
    return timedelta(seconds=record.doubted_s)


def find_lead() -> timedelta:
    """Return how far the clock may be ahead. What would do harm by expiring gets this much more time."""
    return max(find_suspected_error(), timedelta(0))
