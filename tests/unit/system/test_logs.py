"""The lines that a process logs."""

from __future__ import annotations

import json
import subprocess
import sys
from typing import Any


def lines_of(script: str, form: str = "json") -> list[str]:
    """Run a script in a process of its own, whose logs are configured, and return what it logged."""
    as_the_service_does = f"logs.configure('INFO', {form!r}, is_final=True)"
    prelude = f"import logging, structlog; from store_manager import logs; {as_the_service_does}\n"
    ran = subprocess.run([sys.executable, "-c", prelude + script], capture_output=True, check=True, text=True)
    assert ran.stdout == ""
    return ran.stderr.splitlines()


def events_of(script: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in lines_of(script)]


def test_an_event_is_one_line_of_json_with_its_fields_its_time_and_the_request_s_id_and_caller() -> None:
    known = "logs.request_id.set('r-1'); logs.caller.set('Marie')"
    (event,) = events_of(f"{known}\nstructlog.get_logger().info('sold', quantity=2, name='a\\nb')")

    assert event.pop("timestamp").endswith("Z")
    assert event == {"event": "sold", "quantity": 2, "name": "a\nb", "level": "info", "request_id": "r-1"} | {
        "caller": "Marie"
    }


def test_an_exception_stays_on_its_line_and_libraries_log_in_the_same_format_the_driver_without_tracebacks() -> None:
    own, driver, other = events_of(
        "try:\n    1 / 0\n"
        "except ZeroDivisionError as error:\n"
        "    structlog.get_logger().error('failed', exc_info=error)\n"
        "    for name in ('cassandra.cluster', 'other'):\n"
        "        logging.getLogger(name).warning('away %s', 7, exc_info=True)"
    )

    assert "ZeroDivisionError" in own["exception"]
    assert (driver["event"], driver["logger"], driver["level"]) == ("away 7", "cassandra.cluster", "warning")
    assert "exception" not in driver
    assert "ZeroDivisionError" in other["exception"]


def test_a_node_s_warnings_are_logged_except_its_advice_on_batches_that_are_meant() -> None:
    large = "Batch for [shop.{}] is of size {}, exceeding specified threshold of 5120 by some."
    shown = ("Read 1 live rows and 2000 tombstone cells", large.format("orders", 25685))
    hidden = ("Unlogged batch covering 11 partitions detected", large.format("location_sums", 25685))
    hidden += (large.format("changes", 7352), large.format("changes, shop.search_terms", 5200))
    hidden += ("When increasing replication factor you need to run a full (-full) repair",)
    events = events_of(
        f"for text in {hidden + shown}:\n"
        "    logging.getLogger('cassandra.protocol').warning('Server warning: %s', text)"
    )

    assert [event["event"] for event in events] == [f"Server warning: {text}" for text in shown]


def test_a_value_is_not_logged_because_its_type_has_a_field_of_a_later_release() -> None:
    text = "field sale is part of the UDT invoice_line but is not present in the value {}"
    assert events_of(f"logging.getLogger('cassandra.cqltypes').warning({text!r})") == []


def test_a_node_that_stays_down_is_logged_once_for_each_reason():
    failures = [("a:1", 1.7, "refused"), ("a:1", 2.0, "refused"), ("b:1", 2.0, "refused"), ("a:1", 1.9, "timed out")]
    text = "Error attempting to reconnect to %s, scheduling retry in %s seconds: %s"
    events = events_of(f"for one in {failures}:\n    logging.getLogger('cassandra.pool').warning({text!r}, *one)")

    assert [event["event"] for event in events] == [text % failures[place] for place in (0, 2, 3)]


def test_events_below_the_level_are_left_out() -> None:
    events = events_of(
        "import os\n"
        "for level in ('DEBUG', 'INFO', 'WARNING', 'ERROR'):\n"
        "    if os.fork() == 0:\n"
        "        logs.configure(level, 'json', is_final=True)\n"
        "        log = structlog.get_logger(); log.debug('a'); log.info('b'); log.warning('c')\n"
        "        os._exit(0)\n"
        "    os.wait()"
    )

    assert [event["event"] for event in events] == ["a", "b", "c", "b", "c", "c"]


def test_the_console_format_is_text_and_has_colours_only_on_a_terminal() -> None:
    (line,) = lines_of("structlog.get_logger().info('sold', quantity=2)", form="console")

    assert "sold" in line
    assert "quantity=2" in line
    assert "\x1b" not in line
