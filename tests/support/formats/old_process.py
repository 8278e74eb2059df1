"""Runs a command or the application of the checkout in the working directory, with a clock that the freezer sets.

It imports only what all releases have. `FROZEN_CLOCK` is a number of days ago, or a moment at which the clock stands.
With the arguments `application PORT`, it serves. The header `Dies-Before` names the write before which it dies.
"""

import logging
import os
import socket
import sys
import time
import uuid
from datetime import datetime, timedelta
from importlib import import_module
from itertools import count
from pathlib import Path

from cassandra.cluster import Session
from werkzeug.serving import make_server

LAST_THREADS_S = 0.2


class CrashError(Exception):
    """The process is dead."""


class Mortal:
    """An application that sends no statement from its death until the end of the request."""

    def __init__(self):
        self.application = None
        self._is_dead = False
        self._writes_left = None
        send = Session.execute_async

        def send_while_alive(session, statement, *arguments, **options):
            self._note(statement)
            return send(session, statement, *arguments, **options)

        Session.execute_async = send_while_alive

    def _note(self, statement):
        text = getattr(getattr(statement, "prepared_statement", statement), "query_string", "")
        if self._writes_left and not text.startswith("SELECT") and next(self._writes_left) <= 1:
            self._is_dead = True
        if self._is_dead:
            raise CrashError

    def __call__(self, environ, start_response):
        if "HTTP_DIES_BEFORE" not in environ:
            return self.application(environ, start_response)
        self._writes_left = count(int(environ["HTTP_DIES_BEFORE"]), -1)
        list(self.application(environ, lambda *_: None))
        time.sleep(LAST_THREADS_S)
        start_response("500 Died" if self._is_dead else "200 Survived", [])
        self._writes_left = None
        self._is_dead = False
        return []


def set_clock(setting):
    """Move the store's clock, and that which dates the store's creation. Write times stay real."""

    def move(real):
        if setting.isdigit():
            return lambda: real() - timedelta(days=int(setting))
        return lambda: datetime.fromisoformat(setting)

    (file,) = Path("store_manager").rglob("clocks.py")
    clocks = import_module(".".join(file.with_suffix("").parts))
    clocks.now = move(clocks.now)
    has_own_tables = Path("store_manager/schema/own_tables.py").exists()
    records = import_module(f"store_manager.schema.{'own_tables' if has_own_tables else 'migrations'}")
    name = "now" if hasattr(records, "now") else "_now"
    setattr(records, name, move(getattr(records, name)))


def serve(port):
    mortal = Mortal()
    logging.getLogger("werkzeug").disabled = True
    import_module("store_manager.logs").configure("CRITICAL", "console")
    settings = import_module("store_manager.settings").load()
    mortal.application = import_module("store_manager.app").create_app(settings)
    make_server("127.0.0.1", port, mortal, threaded=True).serve_forever()


if __name__ == "__main__":
    sys.path[0] = str(Path.cwd())
    socket.gethostname = lambda: "shop"
    uuid.getnode = lambda: 1
    uuid._generate_time_safe = None  # it would ask the system for the network card's address
    set_clock(os.environ["FROZEN_CLOCK"])
    if sys.argv[1] == "application":
        serve(int(sys.argv[2]))
    else:
        import_module("store_manager.cli").main()
