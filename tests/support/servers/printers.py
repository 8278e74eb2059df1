"""A receipt printer on loopback, which keeps the jobs that it gets."""

import re
import socket
import threading
from contextlib import contextmanager, suppress
from dataclasses import replace

from store_manager.http.contexts import EXTENSION
from store_manager.settings.printers import PrinterAddress

PULSE = bytes.fromhex("1b 70 00 32 fa")
_STYLE = re.compile(rb"\x1b@|\x1c\.|\x1b[EMat].|\x1d[!V].", re.DOTALL)


class Printer:
    def __init__(self, host="127.0.0.1"):
        self._server = socket.create_server((host, 0))
        self._server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)  # a printer has little memory
        self.address = PrinterAddress(*self._server.getsockname())
        self.jobs = []
        self.is_jammed = False
        """It accepts connections, and reads nothing."""
        self.unread = []
        self._thread = threading.Thread(target=self._serve)
        self._thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.switch_off()

    def _serve(self):
        with suppress(OSError):  # it was switched off
            while True:
                connection, _ = self._server.accept()
                if self.is_jammed:
                    self.unread.append(connection)
                    continue
                with connection, connection.makefile("rb") as stream:
                    if job := stream.read():
                        self.jobs.append(job)

    def switch_off(self):
        with suppress(OSError):
            self._server.shutdown(socket.SHUT_RDWR)
        self._thread.join()
        for one in (self._server, *self.unread):
            one.close()

    @property
    def pulses(self):
        return b"".join(self.jobs).count(PULSE[:2])

    @property
    def papers(self):
        return [text_of(job) for job in self.jobs if job != PULSE]


def text_of(job):
    """Return the text of a job, with one space for all white space."""
    return " ".join(_STYLE.sub(b"", job).decode("cp1252", "replace").split())


@contextmanager
def printer_of(app, name):
    """Add a printer, as the setting PRINTERS does. With a till's code as its name, it is that till's own."""
    context = app.extensions[EXTENSION]
    with Printer() as printer:
        settings = replace(context.settings, printers=(*context.settings.printers, f"{name}={printer.address}"))
        app.extensions[EXTENSION] = replace(context, settings=settings)
        try:
            yield printer
        finally:
            app.extensions[EXTENSION] = context
