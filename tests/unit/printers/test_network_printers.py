"""The setting PRINTERS, and printers that are dead or slow."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import pytest

from store_manager.errors import PrinterBusy, PrinterSilent, PrinterUnreachable
from store_manager.services.printers import connections, escpos
from store_manager.settings.printers import PRINTERS, parse_printers
from tests.support.servers.printers import Printer
from tests.support.waiting import until


def test_printers_are_read_as_people_type_them():
    typed = " Front = 192.168.1.50 , back=Printer.local:9101,bar=[fd00::5],"
    assert PRINTERS.parse(typed) == ("front=192.168.1.50:9100", "back=printer.local:9101", "bar=[fd00::5]:9100")
    assert PRINTERS.parse("192.168.1.30, Epson.local") == ("printer-1=192.168.1.30:9100", "printer-2=epson.local:9100")


@pytest.mark.parametrize(
    "text",
    ["front", "192.168.1", "a=", "a=b:0", "a=b:70000", "a=192.168.1", "a=192.168.1.050", "a=http://b", "a=b,A=c"],
)
def test_a_wrong_printer_is_refused(text):
    with pytest.raises(ValueError, match=r"must|two printers|address"):
        parse_printers(text)


def test_a_printer_that_is_off_or_does_not_take_the_whole_job_is_no_success(monkeypatch):
    with Printer() as printer:
        printer.is_jammed = True
        with monkeypatch.context() as patch:
            patch.setattr(connections, "TIMEOUT_S", 0.3)
            with pytest.raises(PrinterSilent):
                connections.send(printer.address, b"x" * escpos.MAX_JOB_BYTES, max_jobs=8)
    with pytest.raises(PrinterUnreachable):
        connections.send(printer.address, b"Total\n", max_jobs=8)


def test_a_printer_that_has_the_job_and_closes_late_has_printed(monkeypatch):
    monkeypatch.setattr(connections, "TIMEOUT_S", 0.5)
    with Printer() as printer:
        printer.is_jammed = True
        connections.send(printer.address, b"Total\n", max_jobs=8)
        (connection,) = until(lambda: printer.unread)
        assert [connection.recv(99), connection.recv(99)] == [b"Total\n", b""]


def test_slow_printers_hold_few_threads_and_one_of_them_does_not_block_the_others(monkeypatch):
    monkeypatch.setattr(connections, "TIMEOUT_S", 120)
    with ThreadPoolExecutor(4) as threads, ExitStack() as stack:
        first, second, healthy = (stack.enter_context(Printer()) for _ in range(3))
        first.is_jammed = second.is_jammed = True

        def send(printer):
            return connections.send(printer.address, b"Total\n", max_jobs=3)

        waiting = [threads.submit(send, first) for _ in range(3)]
        (refused,) = until(lambda: [one for one in waiting if one.done()])
        assert isinstance(refused.exception(), PrinterBusy)
        send(healthy)

        threads.submit(send, second)
        until(lambda: second.unread)
        with pytest.raises(PrinterBusy):
            send(healthy)
    assert healthy.jobs == [b"Total\n"]
