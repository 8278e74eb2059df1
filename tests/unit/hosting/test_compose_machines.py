"""The files of three machines, and the shop's root certificate. `drill_machines.py` runs them."""

import json
import re
import shutil
import subprocess
from contextlib import suppress
from datetime import datetime, timedelta
from pathlib import Path
from unittest.mock import Mock
from zoneinfo import ZoneInfo

import pytest
from click.testing import CliRunner
from cryptography import x509
from hypothesis import given, settings
from hypothesis import strategies as st

from store_manager.cli import machines, main
from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable, SettingError
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import member_state, peer_api
from store_manager.hosting.network import authorities, presence, root_certificate
from store_manager.hosting.network.addresses import parse_host
from store_manager.hosting.node.nodes import initial_nodes
from store_manager.hosting.setup import invitations
from store_manager.maintenance.cluster import repair_schedule
from store_manager.maintenance.cluster.errors import ManagementError
from store_manager.services.system.repair_alarms import FULL, PAXOS
from store_manager.settings import load

COMPOSE = Path(__file__).parents[3] / "compose"
MACHINES = ("192.0.2.21", "192.0.2.22", "192.0.2.23")
SHOP = "192.0.2.20"
CREATE = f"create {' '.join(MACHINES)} --shop-address"
STORED_ROOT = Path("caddy", root_certificate.IN_CADDY_STORAGE)


@pytest.fixture(autouse=True)
def _empty_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run(words, status=0):
    done = CliRunner().invoke(main, ["machines", *words.split()], catch_exceptions=False)
    assert done.exit_code == status, done.output
    return done.output


def read_each(name, output="machines"):
    return [Path(output, machine, name).read_text() for machine in MACHINES]


def test_each_folder_has_every_value_and_file_that_compose_needs():
    run(f"{CREATE} {SHOP} --currency eur --timezone Europe/Paris")
    compose = (COMPOSE / "machine" / "compose.yml").read_text()
    for machine, text in zip(MACHINES, read_each(".env"), strict=True):
        values = dict(line.split("=") for line in text.splitlines())
        assert set(re.findall(r"\$\{(\w+)\}", compose)) <= set(values)
        assert {values["FIRST_PEER"], values["SECOND_PEER"]} == set(MACHINES) - {machine}
        assert (values["STORE_CURRENCY"], values["STORE_TIMEZONE"]) == ("EUR", "Europe/Paris")
        assert all(Path("machines", machine, name).exists() for name in re.findall(r"\./(private[^:]+):", compose))
        assert Path("machines", machine, "private").stat().st_mode & 0o077 == 0


def test_nodes_have_their_own_tokens_and_a_replacement_is_not_its_own_seed():
    run(f"{CREATE} {SHOP}")
    assert len({json.loads(text)["initial_token"] for text in read_each("private/cassandra/cassandra.yaml")}) == 3
    assert '"seeds": "192.0.2.22,192.0.2.23"' in read_each("private/cassandra/replacing.yaml")[0]


def test_a_machines_node_is_set_as_those_of_the_lab_apart_from_addresses_and_logins(tmp_path):
    run(f"{CREATE} {SHOP}")
    machine = json.loads(read_each("private/cassandra/cassandra.yaml")[0])
    node = initial_nodes(tmp_path, 3, "127.0.7", "store-manager", heap_mb=256)[0]
    node.write_files()
    lab = json.loads((node.directory / "conf/cassandra.yaml").read_text())
    differing = {name for name in machine.keys() & lab.keys() if machine[name] != lab[name]}
    assert differing == {"listen_address", "rpc_address", "seed_provider", "authenticator", "authorizer"}


def test_each_shop_has_its_own_password_which_is_never_overwritten():
    run(f"{CREATE} {SHOP}")
    [password] = set(read_each("private/store/password"))
    assert "exists" in run(f"{CREATE} {SHOP}", status=1)
    run(f"{CREATE} {SHOP} --output other")
    assert set(read_each("private/store/password")) == {password} != set(read_each("private/store/password", "other"))


@pytest.mark.parametrize(
    ("option", "profiles"),
    [
        ("--load-balancer", ["repairs", "", ""]),
        (f"--floating-address {SHOP}", ["floating-address,repairs", "floating-address", "floating-address"]),
    ],
)
def test_one_machine_repairs_and_keepalived_runs_unless_there_is_a_load_balancer(option, profiles):
    run(f"{CREATE} shop.example {option}")
    assert re.findall("COMPOSE_PROFILES=(.*)", "".join(read_each(".env"))) == profiles


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (f"create 192.0.2.1 192.0.2.2 192.0.2.2 --shop-address {SHOP}", "3 different machines"),
        (f"create 192.0.2.1 192.0.2.2 till --shop-address {SHOP}", "not an IPv4 address"),
        (f"{CREATE} 127.0.0.1", "can't reach"),
        (f"{CREATE} {MACHINES[0]}", "a fourth address"),
        (f"{CREATE} 192.0.2.256", "not an IP address or a host name"),
        (f"{CREATE} https://shop.example", "without https://"),
        (f"{CREATE} shop.example", "--floating-address"),
        (f"{CREATE} {SHOP} --floating-address 192.0.2.9", "that is a name"),
        (f"{CREATE} shop.example --floating-address {SHOP} --load-balancer", "either"),
        (f"{CREATE} {SHOP} --currency euros", "STORE_CURRENCY"),
        (f"{CREATE} {SHOP} --currency euo", "EUO is not a currency"),
        (f"{CREATE} {SHOP} --timezone Paris", "STORE_TIMEZONE"),
        (f"{CREATE} {SHOP} --root nowhere", "root.crt and root.key"),
        (f"{CREATE} {SHOP} --output no/where", "can't be written"),
    ],
)
def test_a_mistake_is_named_and_nothing_is_written(words, message, tmp_path):
    assert message in run(words, status=1)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize(
    ("words", "warnings"),
    [
        (f"{CREATE} 192.0.3.20", ["192.0.3.20 is outside 192.0.2.0/24"]),
        (f"{CREATE} shop.example --floating-address 198.51.100.7", ["198.51.100.7 is outside 192.0.2.0/24"]),
        (f"{CREATE} {SHOP}", []),
        (f"{CREATE} 198.51.100.7 --load-balancer", []),
        ("create 10.0.0.5 10.0.1.5 10.0.2.5 --shop-address 10.0.3.5", []),
    ],
)
def test_a_floating_address_that_seems_outside_the_machines_subnet_gets_a_warning(words, warnings):
    assert re.findall("Warning: (.*?),", run(words)) == warnings
    assert Path("machines").exists()


@settings(derandomize=True, deadline=None, database=None)
@given(st.text("aZé09.-: \n$[]", max_size=12))
def test_an_accepted_host_is_safe_in_a_configuration_file(text):
    with suppress(DeploymentInvalid):
        assert re.fullmatch(r"[a-z0-9.:-]+", str(parse_host(text)))


@pytest.mark.parametrize("shop", [SHOP, "shop.example"])
@pytest.mark.parametrize("site", [SHOP, "shop.example", "192.0.2.99", "2001:db8::1", "bank.example"])
def test_openssl_accepts_the_root_for_the_shop_only(shop, site):
    root, host = root_certificate.create(parse_host(shop)), parse_host(site)
    name = x509.DNSName(host) if isinstance(host, str) else x509.IPAddress(host)
    Path("root").write_text(root.certificate_pem)
    Path("site").write_text(authorities.sign("a site", root, x509.SubjectAlternativeName([name])).certificate_pem)
    done = subprocess.run(["openssl", "verify", "-x509_strict", "-CAfile", "root", "site"], check=False)
    assert (done.returncode == 0) == (site == shop)


def test_a_root_stays_when_the_shop_restarts_or_grows_but_not_when_its_address_changes():
    fingerprint = run(f"root-certificate {SHOP} caddy").split()[-1]
    assert fingerprint in run(f"root-certificate {SHOP} caddy")
    assert fingerprint in run(f"{CREATE} {SHOP} --root {STORED_ROOT}")
    assert set(read_each("private/proxy/root.crt")) == {(STORED_ROOT / "root.crt").read_text()}
    assert "install it on each device" in run("root-certificate 192.0.2.99 caddy")


def test_an_unlimited_root_of_an_earlier_release_stays_with_a_warning_until_it_is_replaced():
    old = authorities.create_authority("Caddy Local Authority")
    STORED_ROOT.mkdir(parents=True)
    for name, text in (("root.crt", old.certificate_pem), ("root.key", old.key_pem), ("intermediate.crt", "")):
        (STORED_ROOT / name).write_text(text)
    assert re.search(f"any website.*\n.*{old.fingerprint}", run(f"root-certificate {SHOP} caddy"))
    assert "not limited" in run(f"{CREATE} {SHOP} --root {STORED_ROOT}", status=1)
    assert "any website" not in run(f"root-certificate {SHOP} caddy --replace")
    assert not (STORED_ROOT / "intermediate.crt").exists()


@pytest.mark.parametrize(
    ("utc_hour", "full_days", "paxos_minutes", "due"),
    [(8, 4, 59, None), (8, 4, 60, PAXOS), (8, 5, 0, FULL), (3, 5, 0, None), (17, 6, 0, FULL)],
)
def test_a_full_repair_waits_for_the_shops_night_but_not_for_the_alarm(utc_hour, full_days, paxos_minutes, due):
    now = datetime.fromisoformat(f"2026-01-15T{utc_hour:02}:00")
    last = {FULL: now - timedelta(days=full_days), PAXOS: now - timedelta(minutes=paxos_minutes)}
    assert repair_schedule.choose_due(last, now, ZoneInfo("America/Toronto")) == due


def test_the_settings_of_kubernetes_trust_no_proxy_until_one_is_named_and_then_need_access_keys(capsys, monkeypatch):
    shutil.copy(COMPOSE / "kubernetes" / "base" / "settings.env", ".env")
    with pytest.raises(SettingError, match="HTTP_TRUSTED_PROXIES"):
        load()
    monkeypatch.setenv("HTTP_TRUSTED_PROXIES", "10.244.0.0/16")
    assert not load().is_local
    assert ".env" not in capsys.readouterr().err


@pytest.mark.parametrize(("option", "kind"), [("", "repair"), ("--survivors", "repair_survivors")])
def test_a_repair_leaves_out_a_dead_node_only_on_request(monkeypatch, option, kind):
    repairs = Mock()
    monkeypatch.setattr(connections, "connect", Mock())
    monkeypatch.setattr(repair_schedule, "repair", repairs.repair)
    monkeypatch.setattr(repair_schedule, "repair_survivors", repairs.repair_survivors)
    run(f"repair {option}")
    assert [name for name, *_ in repairs.mock_calls] == [kind]


@pytest.mark.parametrize(("option", "attempts"), [("--end-without-database", 3), ("", 4)])
def test_the_schedule_of_repairs_ends_only_on_request_and_only_without_a_database(monkeypatch, option, attempts):
    outcomes = [FULL, ManagementError("A node is down."), DatabaseUnavailable("No node responds."), KeyboardInterrupt]
    monkeypatch.setattr(machines, "REPAIR_CHECK_S", 0)
    monkeypatch.setattr(connections, "connect", Mock())
    monkeypatch.setattr(repair_schedule, "repair_if_due", repair := Mock(side_effect=outcomes))
    CliRunner().invoke(main, ["machines", "schedule-repairs", *option.split()])
    assert repair.call_count == attempts


@pytest.mark.parametrize(("option", "replaced"), [("", None), ("--replace 2", 2)])
def test_an_invitation_names_the_machine_that_goes(monkeypatch, option, replaced):
    monkeypatch.setattr(invitations, "_require_shop_that_grows", Mock())
    monkeypatch.setattr(member_state, "exists", lambda: True)
    monkeypatch.setattr(presence, "find_host", Mock())
    monkeypatch.setattr(peer_api, "make_context", Mock())
    monkeypatch.setattr(peer_api, "call", call := Mock(return_value={"code": "K7QM"}))
    assert "--join K7QM" in run(f"invite {option}")
    assert call.call_args.args[2] == {"call": "invite", "replace": replaced}
    assert "backups stay on its machines" in run(f"invite {option}")
    monkeypatch.setenv("BACKUP_TO", "/mnt/backups")
    assert "backups stay on its machines" not in run(f"invite {option}")
