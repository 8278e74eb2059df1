"""What the workers tell their main process: that they are alive, or why they refuse to serve."""

from __future__ import annotations

import multiprocessing
import os


class Channel:
    """One pipe for all workers, which they inherit. A message is short, so the system writes it in one piece.

    A queue would need a semaphore in /dev/shm. systemd deletes a user's files there when that user logs out, and no
    further worker could start.
    """

    def __init__(self) -> None:
        self._reader, self._writer = multiprocessing.Pipe(duplex=False)
        self._refusal: str | None = None

    def send_pulse(self) -> None:
        """Tell that this process is alive."""
        self._writer.send(os.getpid())

    def send_refusal(self, reason: str) -> None:
        """Tell why the settings do not fit the data."""
        self._writer.send(reason)

    def take_pulses(self) -> set[int]:
        """Return the processes that have sent a pulse since the last call."""
        pids = set()
        while self._reader.poll():
            message = self._reader.recv()
            if isinstance(message, str):
                self._refusal = message
            else:
                pids.add(message)
        return pids

    def find_refusal(self) -> str | None:
        """Return the reason of a worker that has refused. Call it when the workers have ended: it drops pulses."""
        self.take_pulses()
        return self._refusal
