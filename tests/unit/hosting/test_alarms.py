"""How an alarm reaches the owner without a database."""

import re
from contextlib import closing
from dataclasses import replace
from unittest.mock import Mock
from uuid import uuid4

import pytest
import zeroconf

from store_manager import machine_files
from store_manager.app import create_app
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, SchemaBehind
from store_manager.hosting.network import mdns
from store_manager.hosting.run import outage_server, scheduled_audits
from store_manager.hosting.run.deployments import LocalNodes
from store_manager.services.system import alarms
from store_manager.services.upkeep import alarm_mails
from store_manager.settings import Settings
from tests.support.hosting.cluster_commands import ROOT
from tests.support.servers.mail_servers import SENDER, mail_server
from tests.support.waiting import until


@pytest.fixture
def shop(tmp_path, monkeypatch):
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    return Settings(store_address="shop.local", http_host="0.0.0.0")


@pytest.fixture
def inbox():
    with mail_server() as inbox:
        yield inbox


@pytest.mark.parametrize("error", [DatabaseUnavailable, OutcomeUnknown, SchemaBehind])
def test_a_shop_says_why_and_starts_again_if_its_database_fails_during_the_start(shop, monkeypatch, error):
    monkeypatch.setattr(outage_server, "FIRST_PAUSE_S", 0)
    monkeypatch.setattr(outage_server, "multiprocessing", Mock())
    run_store = Mock(side_effect=[error("No answer"), None])
    outage_server.StandIn(shop).keep_trying(run_store)
    assert run_store.call_count == 2
    assert [(one.code, one.detail) for one in alarms.list_open(shop)] == [("DATABASE_STOPPED", "No answer")]


def test_a_shop_whose_folder_is_gone_does_not_try_again(shop, monkeypatch, tmp_path):
    monkeypatch.setattr(outage_server, "FIRST_PAUSE_S", 0)
    monkeypatch.setattr(outage_server, "multiprocessing", Mock())
    monkeypatch.setattr("sys.executable", str(tmp_path / "moved/.venv/bin/python"))
    with pytest.raises(DatabaseUnavailable):
        outage_server.StandIn(shop).keep_trying(Mock(side_effect=[DatabaseUnavailable("No answer"), None]))


def test_an_alarm_is_mailed_once_also_if_the_store_restarts_or_the_fault_flickers(shop, inbox, clock):
    shop = replace(shop, **inbox.settings)
    for detail in ("Monday", "Tuesday"):
        mailer = alarm_mails.Mailer(shop)
        alarms.begin(shop, "DISK_FULL", detail)
        mailer.send_new()
        clock[0] += 86400
        mailer.send_new()
        alarms.end(shop, "DISK_FULL")
        mailer.send_new()
    (mail,) = inbox.of(SENDER)
    assert "disk is full" in mail["Subject"]
    clock[0] += 86400
    mailer.send_new()
    alarms.begin(shop, "DISK_FULL")
    alarm_mails.Mailer(shop).send_new()
    assert len(inbox.of(SENDER)) == 2


def test_a_refused_mail_is_sent_later_in_the_shops_language(shop, inbox, clock):
    mailer = alarm_mails.Mailer(replace(shop, **inbox.settings, smtp_alarms_to="lea@example.ca"))
    machine_files.LANGUAGE.write("fr")
    alarms.begin(shop, "BACKUP_DISK_MISSING")
    inbox.refusals["lea@example.ca"] = "451 Later"
    mailer.send_new()
    inbox.refusals.clear()
    mailer.send_new()
    assert inbox.envelopes == []
    clock[0] += alarm_mails.RETRY_S
    mailer.send_new()
    (mail,) = inbox.of("lea@example.ca")
    assert "Branchez-le" in mail.get_body(("plain",)).get_content()


def test_an_outage_is_mailed_once_although_the_disk_takes_no_file(shop, inbox, tmp_path):
    (tmp_path / "alarms").touch()
    mailer = alarm_mails.Mailer(replace(shop, **inbox.settings))
    alarms.begin(shop, "DATABASE_STOPPED")
    mailer.send_new()
    mailer.send_new()
    alarms.end(shop, "DATABASE_STOPPED")
    assert (len(inbox.envelopes), alarms.list_open(shop)) == (1, [])


def test_without_a_database_a_caller_learns_why_but_no_detail(shop):
    alarms.begin(shop, "AUDIT_FAILED")
    alarms.begin(shop, "DATA_DAMAGED", "/home/lea/Data.db")
    response = create_app(shop, connects=False).test_client().get("/health", base_url=shop.store_url)
    assert (response.status_code, response.json["alarm"]) == (503, "DATA_DAMAGED")
    assert "Restore the last backup" in response.json["detail"]
    assert "Data.db" not in response.text


def test_audits_that_closing_time_keeps_interrupting_begin_an_alarm(shop, monkeypatch):
    monkeypatch.setattr(scheduled_audits, "_await_audit", lambda *_: False)
    for _ in range(scheduled_audits.MAX_ATTEMPTS + 1):
        assert alarms.list_open(shop) == []
        scheduled_audits._audit_when_due(LocalNodes(3), shop, Mock(wait=Mock(side_effect=[False, True, True])))
    assert [alarm.code for alarm in alarms.list_open(shop)] == ["AUDIT_UNFINISHED"]


@pytest.mark.parametrize("folder", ["how-to", "fr"])
def test_troubleshooting_has_every_alarm(folder):
    page = (ROOT / "docs" / folder / "troubleshooting.md").read_text("utf-8")
    assert set(alarms.list_codes()) - set(re.findall(r"`(\w+)`", page)) == set()


@pytest.mark.slow
def test_a_machine_that_takes_the_name_later_is_noticed_until_it_leaves(shop, monkeypatch):
    monkeypatch.setattr(mdns, "RIVALS_EVERY_S", 0)
    monkeypatch.setattr(mdns, "CHECK_EVERY_S", 0.1)
    shop = replace(shop, store_address=f"{uuid4().hex}.local", http_host="127.0.0.1")
    name, kind = f"{shop.store_address}.", "_http._tcp.local."
    with mdns.announcing(shop):
        with closing(zeroconf.Zeroconf(["127.0.0.1"])) as rival:
            until(lambda: zeroconf.AddressResolverIPv4(name).request(rival, 1000), "the store has its name")
            service = zeroconf.ServiceInfo(kind, f"rival.{kind}", 80, server=name, parsed_addresses=["127.0.9.9"])
            rival.register_service(service, cooperating_responders=True)
            (alarm,) = until(lambda: alarms.list_open(shop), "the alarm")
            assert (alarm.code, "127.0.9.9" in alarm.detail) == ("NAME_TAKEN", True)
        until(lambda: not alarms.list_open(shop), "the alarm's end")
