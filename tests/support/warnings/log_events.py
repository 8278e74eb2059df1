"""The events that are logged as warnings, with the sentences that the journal makes of them."""

import socket
from contextlib import suppress
from pathlib import Path
from unittest.mock import MagicMock, Mock
from uuid import uuid4

import pytest

from store_manager import machine_files
from store_manager.controllers.stock import put_aside
from store_manager.dao import intents as intent_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import webhooks as webhook_rows
from store_manager.database import connections, connectors
from store_manager.database.health import Health
from store_manager.errors import DatabaseUnavailable, PrinterSilent, PrinterUnreachable
from store_manager.http import overload
from store_manager.maintenance.audit import runs
from store_manager.maintenance.audit.findings import Code, Finding
from store_manager.services.access import first_key, keys
from store_manager.services.events import deliveries, watermark
from store_manager.services.mail import messages, sending, smtp
from store_manager.services.orders import credit_notes, shown_orders
from store_manager.services.printers import connections as printers
from store_manager.services.recovery import recovery
from store_manager.services.system import alarms, backup_records, kept_backups
from store_manager.services.upkeep import alarm_mails, jobs
from store_manager.settings import Settings
from tests.support.shop.invoices import failing_credit_notes
from tests.support.warnings import produces


def lose_database(*_, **__):
    raise DatabaseUnavailable("No node responds.")


@produces(
    "log webhooks_put_off: The sending of webhooks is put off. No node responds.",
    "log access_keys_not_read: The access keys could not be read. No node responds.",
    "log recovery_put_off: The recovery of interrupted changes is put off. No node responds.",
    "log sales_sums_put_off: The sums of sales are put off. No node responds.",
    "log journal_sums_put_off: The sums of the accounting journal are put off. No node responds.",
    "log valuations_put_off: The valuation of stocks is put off. No node responds.",
    "log lists_put_off: The lists of products for the reports are put off. No node responds.",
    "log closing_put_off: The closing of a month is put off. No node responds.",
    "log renaming_put_off: A renaming is put off. No node responds.",
    "log expiry_put_off: The removal of old addresses is put off. No node responds.",
    "log mail_put_off: The sending of e-mail is put off. No node responds.",
    "log shop_settings_not_read: The shop's settings could not be read. No node responds.",
    "log machine_not_watched: The machine's disk could not be checked. No node responds.",
    "log upgrade_not_read: The state of the upgrade could not be read. No node responds.",
)
def each_job_without_a_database(monkeypatch):
    for job in jobs.list_jobs(Settings(), Mock()):
        with monkeypatch.context() as patch, suppress(StopIteration):
            patch.setattr(jobs, "time", Mock(sleep=Mock(side_effect=[None])))  # the second round does not begin
            jobs.repeat(job, require_database=lose_database)


@produces(
    "log credit_note_missing: The credit note of a refund could not be issued. "
    "The invoice has just been cancelled. (order_id: ID)"
)
def a_credit_note_that_is_not_issued(monkeypatch):
    monkeypatch.setattr(credit_notes, "list_as_missing", Mock())
    with failing_credit_notes():
        credit_notes._issue_or_list(Mock(order_id=uuid4()), None, Mock())


@produces(
    "log order_shown_in_part: An order was shown only in part. No node responds.",
    "log arrival_shown_in_part: An arrival of goods was shown only in part. No node responds.",
)
def responses_that_lack_a_part():
    shown_orders._try_reading(lose_database)
    put_aside.with_orders(Mock(), count_arrived=lose_database)


@produces(
    "log audit_repair_put_off: The audit has put off a repair. No node responds. (where: claims sku TEA, code: "
    "CLAIM_DEAD)",
    "log recovery_put_off: The recovery of interrupted changes is put off. No node responds. (order_id: ID)",
    "log webhooks_put_off: The sending of webhooks is put off. No node responds. (webhook_id: ID)",
    "log events_put_off: The event feed is behind. No node responds.",
    "log kept_backups_not_shared: The list of the backups to keep could not be stored in the database. No node "
    "responds.",
)
def work_that_is_put_off(monkeypatch):
    monkeypatch.setattr(backup_records, "announce_repair", lose_database)
    runs._repair(Finding(Code.CLAIM_DEAD, "Its holder is gone", "claims sku TEA", repair=Mock()))
    recovery._finish(Mock(key_name="order_id", finish=lose_database), uuid4(), Mock())
    deliveries._run_logged(lose_database, Mock(webhook_id=uuid4()))
    monkeypatch.setattr(intent_rows, "list_between", lambda *_, **__: [Mock()])
    monkeypatch.setattr(watermark, "FENCES", {"order": lose_database})
    watermark._fence_rows("a", "b")
    monkeypatch.setattr(metadata_rows, "record", lose_database)
    kept_backups.write(machine_files.NEWEST_BACKUP, ["shop.backup"])


@produces(
    "log database_not_ready: The database is not ready. No node responds.",
    "log database_warning: The database needs attention. It has one replica.",
)
def a_database_that_is_away_or_weak():
    connectors.DatabaseConnector._try(Mock(_connected=None, _connect=lose_database))
    weak = Mock(health=lambda: Health(()), replication_factor=lambda: 1, unsafe_settings=lambda _: [])
    weak.warnings.return_value = ["It has one replica."]
    connections._log_state(weak, Settings())


@produces("log overloaded: The store is overloaded, and has refused requests. (refused: 1)")
def an_overloaded_server(clock):
    refuse = overload.make_refuser(Settings())
    clock[0] += overload.LOG_S
    refuse({}, Mock())


@produces("log alarm_note_not_written: The file .lab/alarms/DISK_FULL could not be written. Not a directory.")
def a_note_that_can_t_be_written():
    Path(".lab").touch()
    machine_files.ALARM.named("DISK_FULL").write_or_log("")


@produces(
    "log first_key_ignored: STORE_FIRST_KEY is ignored. The store has had a key, or was restored. Remove "
    "STORE_FIRST_KEY."
)
def a_first_key_in_a_store_that_has_had_one(monkeypatch):
    monkeypatch.setattr(first_key, "is_allowed", lambda: False)
    monkeypatch.setattr(keys, "list_all", list)
    first_key.create_once("smk_unused")


@produces(
    "log webhook_failed: A webhook's receiver has not taken an event. It responded with 410. (webhook_id: ID, "
    "paused: True)"
)
def a_webhook_whose_receiver_is_gone(monkeypatch):
    monkeypatch.setattr(webhook_rows, "change", Mock())
    failure = Mock(status=410, reason="It responded with 410", pause=deliveries.FIRST_PAUSE)
    deliveries._record_failure(Mock(webhook_id=uuid4(), failing_since=None), failure)


@produces(
    "log mail_not_sent: An e-mail was not sent. (mail_id: ID, is_final: True)",
    "log alarm_not_mailed: The alarm DISK_FULL could not be mailed. 550 No such mailbox.",
)
def a_mail_server_that_refuses(monkeypatch):
    monkeypatch.setattr(smtp, "send", Mock(side_effect=smtp.NotSent("550 No such mailbox", is_final=True)))
    monkeypatch.setattr(messages, "build", Mock())
    monkeypatch.setattr(alarm_mails, "_compose", Mock())
    sending.Sender._send(Mock(), Mock(mail_id=uuid4(), address="ann@example.com"))
    alarm_mails.Mailer._send(Mock(_retry_s=0), alarms.Alarm("DISK_FULL"))


@produces(
    "log printer_unreachable: The printer printer.example can't be reached. No route to host.",
    "log printer_silent: The printer printer.example does not answer. timed out.",
)
def a_printer_that_is_off_or_silent(monkeypatch):
    connection = MagicMock()
    monkeypatch.setattr(socket, "create_connection", Mock(side_effect=[OSError("No route to host"), connection]))
    monkeypatch.setattr(printers, "_write", Mock(side_effect=TimeoutError("timed out")))
    for error in (PrinterUnreachable, PrinterSilent):
        with pytest.raises(error):
            printers.send("printer.example", b"", max_jobs=1)
