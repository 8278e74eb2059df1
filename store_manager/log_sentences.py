"""What the log's events say in systemd's journal, which the shop's owner reads."""

from __future__ import annotations

import traceback
from string import Formatter
from typing import TYPE_CHECKING, Any

from store_manager.utils import journald

if TYPE_CHECKING:
    from collections.abc import Mapping

SENTENCES = {
    "access_key_refused": "An access key was refused, because it is {reason}.",
    "access_keys_not_read": "The access keys could not be read.",
    "alarm": "{message}",
    "alarm_not_mailed": "The alarm {code} could not be mailed.",
    "alarm_note_not_written": "The file {path} could not be written.",
    "arrival_shown_in_part": "An arrival of goods was shown only in part.",
    "audit_repair_put_off": "The audit has put off a repair.",
    "certificate_renewed": "The store now serves its renewed certificate.",
    "closing_failed": "A month could not be closed.",
    "closing_put_off": "The closing of a month is put off.",
    "copy_to_ledger_failed": "A product's movements could not be copied to the ledger.",
    "credit_note_missing": "The credit note of a refund could not be issued.",
    "database_attempt_failed": "An attempt to connect to the database has failed.",
    "database_connected": "The store is connected to its database.",
    "database_not_ready": "The database is not ready.",
    "database_not_watched": "The database could not be checked.",
    "database_refused": "The settings do not fit the shop's data.",
    "database_warning": "The database needs attention.",
    "drawer_pulse": "A cash drawer was opened.",
    "events_put_off": "The event feed is behind.",
    "expiry_failed": "The removal of old addresses has failed.",
    "expiry_put_off": "The removal of old addresses is put off.",
    "first_key_ignored": "STORE_FIRST_KEY is ignored.",
    "interim_backup_failed": "The latest work could not be backed up.",
    "journal_sums_failed": "The sums of the accounting journal could not be made.",
    "journal_sums_put_off": "The sums of the accounting journal are put off.",
    "lists_failed": "The lists of products for the reports could not be made.",
    "lists_put_off": "The lists of products for the reports are put off.",
    "kept_backups_not_shared": "The list of the backups to keep could not be stored in the database.",
    "machine_not_watched": "The machine's disk could not be checked.",
    "mail_failed": "The sending of e-mail has failed.",
    "mail_not_sent": "An e-mail was not sent.",
    "mail_put_off": "The sending of e-mail is put off.",
    "month_closed": "The month {month} has closed by itself.",
    "order_recovered": "The store has dealt with an interrupted change.",
    "order_shown_in_part": "An order was shown only in part.",
    "overloaded": "The store is overloaded, and has refused requests.",
    "printer_silent": "The printer {printer} does not answer.",
    "printer_unreachable": "The printer {printer} can't be reached.",
    "read_lowered": "A read has used a single copy of the data.",
    "recovery_failed": "The recovery of interrupted changes has failed.",
    "recovery_put_off": "The recovery of interrupted changes is put off.",
    "renaming_put_off": "A renaming is put off.",
    "request": "{method} {route} was answered with {status} in {duration_ms} ms.",
    "request_failed": "A request has failed because of an error in the store.",
    "reservation_not_held": "The units of an order were no longer reserved.",
    "sales_sums_failed": "The sums of sales could not be made.",
    "sales_sums_put_off": "The sums of sales are put off.",
    "serving": "The server starts at {url}",
    "shop_settings_not_read": "The shop's settings could not be read.",
    "statement": "A statement took {duration_ms} ms: {cql}",
    "statement_prepared_late": "A statement was prepared at its first use: {shape}",
    "stock_writer_failed": "A change of a product's stock has failed.",
    "stopped": "The server has stopped.",
    "upgrade_not_read": "The state of the upgrade could not be read.",
    "valuations_failed": "The values of stocks could not be worked out.",
    "valuations_put_off": "The valuation of stocks is put off.",
    "value_not_shown": "A stock was shown without its value.",
    "webhook_failed": "A webhook's receiver has not taken an event.",
    "webhooks_failed": "The sending of webhooks has failed.",
    "webhooks_put_off": "The sending of webhooks is put off.",
    "worker_died": "A worker process has ended unexpectedly, so another one replaces it.",
    "worker_frozen": "{message}",
}
"""By event. The event's `reason` follows its sentence, and then the fields that the sentence has not used."""

_NOT_SHOWN = ("event", "level", "timestamp", "exc_info", "detail")


def list_placeholders(sentence: str) -> set[str]:
    """Return the names of the fields that a sentence uses."""
    return {name for _, name, _, _ in Formatter().parse(sentence) if name}


def describe(event: Mapping[str, Any], error: BaseException | None = None) -> str:
    """Return an event as one line, followed by the lines of its `detail` and of the error's traceback.

    An event without a sentence, such as that of a library, is its own sentence.
    """
    fields = {name: _show(value) for name, value in event.items() if name not in _NOT_SHOWN and value is not None}
    sentence = SENTENCES.get(str(event["event"]), "")
    used = list_placeholders(sentence)
    if sentence and used <= fields.keys():
        words = [sentence.format_map({name: fields.pop(name) for name in used})]
    else:
        words = [str(event["event"])]
    if reason := fields.pop("reason", ""):
        words.append(reason if reason.endswith(".") else f"{reason}.")
    if fields:
        words.append(f"({', '.join(f'{name}: {value}' for name, value in fields.items())})")
    lines = [journald.escape(" ".join(words)), str(event.get("detail") or "")]
    if error:
        lines += traceback.format_exception(error)
    return "\n".join(filter(None, lines))


def _show(value: object) -> str:
    return " ".join(map(str, value)) if isinstance(value, list | tuple) else str(value)
