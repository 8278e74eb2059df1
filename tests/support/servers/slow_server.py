"""A server that cuts off silent clients after a second, and needs longer than that for a file or a backup."""

import tempfile
import time

from store_manager.cli import main
from store_manager.hosting.server import main as server
from store_manager.hosting.server import sockets
from store_manager.settings import load

SILENCE_S = 1.0


def slowed(function):
    def call(*arguments, **options):
        time.sleep(2 * SILENCE_S)
        return function(*arguments, **options)

    return call


def make_backup(_settings, _on_progress):
    file = tempfile.TemporaryFile()  # noqa: SIM115 - the response closes it
    file.write(b"backup")
    file.seek(0)
    return "store.backup", file


if __name__ == "__main__":
    main(["serve"])
elif __name__ == "__mp_main__":  # a worker
    from store_manager.services.spreadsheets import reading
    from store_manager.services.system import backup_downloads

    server.SILENCE_TIMEOUT_S, sockets.CHECK_S = SILENCE_S - load().request_timeout_s, SILENCE_S / 4
    reading.read, backup_downloads.make = slowed(reading.read), slowed(make_backup)
