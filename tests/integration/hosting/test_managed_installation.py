"""A shop of `store-manager setup`, as `run` serves it. It has a fixed address, so no multicast is sent."""

import os
import re
import socket
import ssl
import subprocess
import sys
from contextlib import nullcontext
from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace

import pytest
import requests

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.hosting.network import owner_links, ports, shop_certificates
from store_manager.models.access_keys import DEVICE
from store_manager.services.access import keys, staff
from store_manager.services.system import backup_records
from store_manager.settings import load, to_environment
from tests.support.hosting.cluster_commands import SCRIPT
from tests.support.waiting import until


@pytest.fixture
def _without_keys():
    yield
    staff.remove_all()
    for key in keys.list_all():
        keys.remove(key)


@pytest.mark.usefixtures("database", "_without_keys")
def test_run_offers_a_link_only_while_no_owner_can_get_in(settings, monkeypatch):
    monkeypatch.setattr(owner_links, "connections", SimpleNamespace(connect=lambda _: None))
    monkeypatch.setattr(owner_links, "closing", nullcontext)
    shop = replace(settings, store_address="lea.local")
    assert re.fullmatch(r"https://lea.local:5000/sign-in#\w{4}-\w{4}-\w{4}", owner_links.create_if_needed(shop))
    assert owner_links.create_if_needed(settings)  # the first link was not used
    session = keys.sign_in(keys.list_all()[0].key_id, 12).key
    assert (owner_links.create_if_needed(shop), owner_links.create_if_needed(settings)) == (None, None)
    staff.create("Léa", "owner", "2580")
    keys.insert(DEVICE, "Tablet", None, clocks.now() + timedelta(days=1))
    keys.revoke(session)
    assert owner_links.create_if_needed(shop) is None
    staff.clear_secrets()  # as a restore does
    assert owner_links.create_if_needed(shop)


@pytest.fixture
def _without_backup():
    yield
    for name in (backup_records.LAST_BACKUP, backup_records.LAST_FILE):
        metadata_rows.record(name, "")


def find_free_ports():
    while True:
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        try:
            return ports._require_free("127.0.0.1", port)
        except ports.AddressError:
            continue


@pytest.mark.usefixtures("database", "_without_keys", "_without_backup")
def test_an_owner_gets_in_by_the_two_codes_and_stays_in_while_the_certificate_is_renewed(settings, tmp_path):
    database = {name: value for name, value in to_environment(settings).items() if name.startswith("CASSANDRA")}
    own = {"HTTP_HOST": "127.0.0.1", "HTTP_PORT": str(find_free_ports()), "INVOCATION_ID": "", "SUDO_USER": "root"}
    options = {
        "cwd": tmp_path,
        "env": os.environ | database | own | {"LAB_HOME": str(tmp_path), "SHORT_ADDRESS": "off"},
    }
    program, log = [sys.executable, "-c", SCRIPT], tmp_path / "run.log"
    subprocess.run([*program, "setup", "--yes", "--address", "127.0.0.1", "--no-autostart"], check=True, **options)
    shop, tablet = load(tmp_path), requests.Session()
    tablet.trust_env, tablet.verify = False, str(tmp_path / "shop.crt")
    tablet.headers.update({"Origin": shop.store_url, "Connection": "close"})
    command = [*program, "run", "--no-upgrade-backup", "--die-with-parent"]
    with log.open("w") as file, subprocess.Popen(command, stderr=file, **options) as store:
        try:
            until(lambda: "For a new link" in log.read_text() or store.poll() is not None)
            assert f"\n{shop.first_page_url}\n" in log.read_text()
            (tmp_path / "shop.crt").write_bytes(tablet.get(f"{shop.first_page_url}shop.crt").content)
            assert tablet.get(f"{shop.first_page_url}products").status_code == 404
            assert tablet.get(f"{shop.store_url}/products").status_code == 401
            owner = {"name": "Eve", "pin": "2580"}
            assert tablet.post(f"{shop.store_url}/staff/first-owner", json=owner).status_code == 401
            [code] = re.findall(rf"^{shop.store_url}/sign-in#([\w-]+)$", log.read_text(), re.MULTILINE)
            assert tablet.post(f"{shop.store_url}/session", json={"code": code}).json()["role"] == "owner"

            cut_handshakes = []

            def is_renewed():
                try:
                    assert tablet.get(f"{shop.store_url}/products").status_code == 200
                except requests.ConnectionError as error:  # a worker that ends drops a connection that is still opening
                    cut_handshakes.append(str(error))
                return "certificate_renewed" in log.read_text()

            shop_certificates.server_file_of(shop).unlink()
            shop_certificates.renew(shop)
            until(is_renewed)
            assert len(cut_handshakes) <= shop.http_workers
            assert "Connection refused" not in str(cut_handshakes), "some worker listens all the time"
            served = ssl.get_server_certificate(("127.0.0.1", shop.http_port))
            assert served in shop_certificates.server_file_of(shop).read_text()

            until(backup_records.find_time)
            said = subprocess.run([*program, "restart"], capture_output=True, text=True, check=True, **options).stdout
            until(lambda: log.read_text().count("The store is ready") == 2)
            assert "\nThe shop sells.\n" in said
            assert re.search(rf"Last backup .*, in {tmp_path}/backups/{settings.cassandra_keyspace}\n", said)
            assert tablet.get(f"{shop.store_url}/products").status_code == 200
        finally:
            store.terminate()
            print(log.read_text()[-3000:])  # noqa: T201 - shown if the test fails
    assert store.returncode == 0
