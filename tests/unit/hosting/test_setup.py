"""`store-manager setup`, as far as it starts no store and sends no multicast."""

import errno
import os
import socket
import ssl
import subprocess
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from http.client import HTTPConnection
from pathlib import Path
from unittest.mock import Mock

import pytest
from click.testing import CliRunner
from cryptography import x509

from store_manager import clocks, machine_files
from store_manager.cli import main
from store_manager.errors import SettingError
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.network import (
    first_page_server,
    host_names,
    mdns,
    owner_links,
    ports,
    qr_codes,
    root_certificate,
    shop_certificates,
    short_address,
)
from store_manager.hosting.run import startup
from store_manager.hosting.setup import launcher, machine_checks
from store_manager.hosting.system import attached_disks, clock_monitor, env_edits, restore_sheet
from store_manager.hosting.system import systemd as units
from store_manager.hosting.upgrade import trial_run
from store_manager.settings import Settings, load
from store_manager.settings.env_files import EnvFile
from store_manager.settings.names import NAMES
from tests.support.plugins.skips import needs_linux

QUIET = ("--yes", "--no-autostart")

pytestmark = needs_linux


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    """An empty folder on a network where only `taken.local` is taken."""

    def require_free(settings, *_):
        if settings.store_address == "taken.local":
            raise DeploymentInvalid("The name is taken.")

    for name in (*NAMES, "LAB_HOME", "LAB_NETWORK", "SUDO_USER"):
        monkeypatch.delenv(name, raising=False)
    (tmp_path / "shop").mkdir()
    monkeypatch.chdir(tmp_path / "shop")
    monkeypatch.setattr(mdns, "require_free", require_free)
    monkeypatch.setattr(units, "UNITS", tmp_path)
    monkeypatch.setattr(attached_disks, "list_disks", list)
    monkeypatch.setattr(clock_monitor, "_ask_systemd", lambda _: True)
    monkeypatch.setattr(machine_checks, "measure_flush_s", lambda _: 0.0)
    monkeypatch.setattr(ports, "find_address", lambda *_: None)
    monkeypatch.setattr(short_address, "PORT", find_free_port())
    monkeypatch.setattr(launcher.presence, "is_ready", lambda _: False)
    return tmp_path / "shop"


def find_free_port():
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return probe.getsockname()[1]


def set_up(*arguments, typed=None):
    return CliRunner().invoke(main, ["setup", *map(str, arguments)], input=typed)


def read_files(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.parametrize(
    ("typed", "address"),
    [
        (" Chez Léa ", "chez-lea.local"),
        ("Chez Le\N{COMBINING ACUTE ACCENT}a", "chez-lea.local"),
        ("L\N{RIGHT SINGLE QUOTATION MARK}Œuf & Cie.", "loeuf-cie.local"),
        ("CHEZ-LEA.local", "chez-lea.local"),
        ("24 Straße", "24-strasse.local"),
        ("""Jo's "$5" Shop""", "jos-5-shop.local"),
    ],
)
def test_a_name_may_be_typed_as_on_the_shop_s_sign(typed, address):
    assert set_up("--name", typed, *QUIET).exit_code == 0
    assert (load().store_url, load().store_name) == (f"https://{address}:5000", typed.strip())


@pytest.mark.parametrize(
    ("arguments", "cause"),
    [
        ((), "needs --name"),
        (("--name", " ?! "), "letters a to z"),
        (("--name", "Лавка 7"), "letters a to z"),
        (("--name", "x" * 64), "at most 63"),
        (("--name", "192.168.1.20"), "use --address"),
        (("--name", "Taken"), "is taken"),
        (("--address", "203.0.113.9"), "does not have the address"),
        (("--address", "https://shop.example"), "without https://"),
    ],
)
def test_what_cannot_be_the_shop_s_address_is_refused_with_its_cause(folder, arguments, cause):
    done = set_up(*arguments, *QUIET)
    assert (done.exit_code > 0, cause in done.output, read_files(folder)) == (True, True, {})


def test_a_wrong_answer_is_asked_again():
    done = set_up("--no-autostart", typed="Taken\nChez Léa\n192.168.1\nFront = 192.168.1.30\n" + "\n" * 9)
    assert "is taken" in done.output
    assert (load().store_address, load().printers) == ("chez-lea.local", ("front=192.168.1.30:9100",))


@pytest.mark.parametrize("typed", ["", "Chez Léa\n"])
def test_an_owner_who_leaves_at_a_question_has_changed_nothing(folder, typed):
    assert (set_up("--no-autostart", typed=typed).exit_code, read_files(folder)) == (1, {})


def test_settings_and_comments_stay_and_only_the_owner_reads_the_files(folder):
    (folder / ".env").write_text("# Mine\nexport HTTP_HOST = '127.0.0.1'  # where\nHTTP_PORT=7443\nSMTP_HOST=mail")
    assert set_up("--name", "Léa", *QUIET).exit_code == 0
    kept = "# Mine\nexport HTTP_HOST =0.0.0.0  # where\nHTTP_PORT=7443\nSMTP_HOST=mail\n"
    assert (folder / ".env").read_text().startswith(kept)
    assert {path.stat().st_mode & 0o777 for path in read_files(folder)} == {0o600}


@pytest.mark.parametrize("value", ["a #b", "l'été", '"x"', " x ", "a\\1"])
@pytest.mark.parametrize("name", ["BACKUP_TO", "SMTP_PASSWORD"])
def test_a_value_is_read_as_it_was_written(folder, name, value):
    (folder / ".env").write_text(f"{name}=old # note\n")
    env_edits.update(folder / ".env", {name: value})
    assert EnvFile(folder / ".env").data == {name: value}


def test_a_second_setup_changes_nothing_and_a_former_name_gets_its_root_back(folder):
    set_up("--name", "Léa", *QUIET)
    before = read_files(folder)
    assert (set_up(*QUIET).exit_code, read_files(folder)) == (0, before)
    assert (set_up("--name", "Max", "--no-autostart", typed="\n").exit_code, read_files(folder)) == (1, before)
    assert "new certificate" in set_up("--name", "Max", *QUIET).output
    set_up("--name", "Léa", *QUIET)
    assert before.items() <= read_files(folder).items()


def test_only_a_new_shop_moves_to_ports_that_are_free(monkeypatch):
    monkeypatch.undo()
    with socket.create_server(("127.0.0.1", 0)) as other:
        taken = other.getsockname()[1]
        monkeypatch.setattr(ports, "FIRST_CHOICES", range(taken - 1, taken + 40))
        assert ports.choose(Settings(), "127.0.0.1") > taken
        with pytest.raises(ports.AddressError, match="in use"):
            ports.choose(Settings(store_address="lea.local", http_port=taken - 1), "127.0.0.1")


def test_a_shop_behind_a_proxy_is_left_as_it_is(folder):
    (folder / ".env").write_text("HTTP_TRUSTED_PROXIES=10.0.0.2\n")
    done = set_up("--name", "Léa", *QUIET)
    assert (done.exit_code, "HTTP_TRUSTED_PROXIES" in done.output, len(read_files(folder))) == (1, True, 1)


def test_serve_does_not_offer_such_a_shop_without_its_certificate():
    set_up("--name", "Léa", *QUIET)
    assert "store-manager run" in CliRunner().invoke(main, ["serve"]).output


def test_run_never_makes_another_root_by_itself(folder):
    set_up("--name", "Léa", *QUIET)
    (folder / ".lab/certificates/lea.local/root.crt").unlink()
    with pytest.raises(DeploymentInvalid, match="Put it back"), launcher.presence.on_network(load()):
        pass


def test_the_last_port_leaves_no_room_for_the_first_page():
    with pytest.raises(SettingError, match="also uses the next"):
        Settings(store_address="lea.local", http_port=65535)


def test_a_browser_is_never_sent_to_the_address_of_all_interfaces():
    settings = Settings(http_host="0.0.0.0", http_trusted_proxies=("10.0.0.2",))
    assert "0.0.0.0" not in owner_links.find_url(settings)


def shake_hands(settings, name):
    """Connect in memory, as a strict client that trusts only the shop's root."""
    server = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    server.load_cert_chain(shop_certificates.server_file_of(settings))
    client = ssl.create_default_context(cadata=shop_certificates.read_root(settings).certificate_pem)
    client.verify_flags |= ssl.VERIFY_X509_STRICT
    there, back = ssl.MemoryBIO(), ssl.MemoryBIO()
    sides = client.wrap_bio(back, there, server_hostname=name), server.wrap_bio(there, back, server_side=True)
    for side in sides:
        with pytest.raises(ssl.SSLWantReadError):
            side.do_handshake()
    sides[0].do_handshake()


def read_certificate(settings):
    return x509.load_pem_x509_certificate(shop_certificates.server_file_of(settings).read_bytes())


@pytest.mark.parametrize("address", ["lea.local", "127.0.0.1", "till.example.org"])
def test_the_certificate_keeps_to_what_phones_demand(address):
    set_up("--address", address, *QUIET)
    shake_hands(load(), address)
    served = read_certificate(load())
    assert served.not_valid_after_utc - served.not_valid_before_utc < timedelta(days=398)
    assert [*served.extensions.get_extension_for_class(x509.ExtendedKeyUsage).value] == [x509.OID_SERVER_AUTH]


def test_the_root_vouches_for_no_other_name():
    set_up("--name", "Léa", *QUIET)
    settings, root = load(), shop_certificates.read_root(load())
    forged = shop_certificates.sign("bank", root, x509.SubjectAlternativeName([x509.DNSName("bank.example")]))
    shop_certificates.server_file_of(settings).write_text(forged.certificate_pem + forged.key_pem)
    with pytest.raises(ssl.SSLCertVerificationError, match="permitted subtree"):
        shake_hands(settings, "bank.example")


def test_the_certificate_is_renewed_in_time_and_survives_a_wrong_clock(monkeypatch):
    set_up("--name", "Léa", *QUIET)
    settings, now = load(), clocks.system_time()

    def renews_at(moment):
        monkeypatch.setattr(clocks, "system_time", lambda: moment)
        return shop_certificates.renew(settings)

    assert not renews_at(now + timedelta(days=200))
    assert not renews_at(datetime(1970, 1, 1, tzinfo=UTC))
    assert renews_at(now + timedelta(days=300))
    assert renews_at(now)  # the clock was ahead, and is right again
    shake_hands(settings, "lea.local")


def test_no_root_is_made_by_a_clock_that_was_not_set(folder, monkeypatch):
    monkeypatch.setattr(clocks, "system_time", lambda: datetime(1970, 1, 1, tzinfo=UTC))
    assert ("clock" in set_up("--name", "Léa", *QUIET).output, read_files(folder)) == (True, {})


def test_a_restored_root_signs_the_certificate_from_then_on():
    set_up("--name", "Léa", *QUIET)
    with pytest.raises(DeploymentInvalid, match="not limited"):
        shop_certificates.save_root(load(), root_certificate.create("max.local"))
    shop_certificates.save_root(load(), root_certificate.create(host_names.to_address("Léa")))
    assert shop_certificates.renew(load())
    shake_hands(load(), "lea.local")


def test_plain_http_has_only_the_first_page_and_the_root():
    client = first_page_server.create_app("https://lea.local:5000", "ROOT").test_client()
    assert ("/shop.crt" in client.get("/").text, client.get("/shop.crt").text) == (True, "ROOT")
    paths = ("/products", "/counter", "/sign-in", "/readyz", "/root.key", "/static/shop/shop.css")
    assert {client.get(path).status_code for path in paths} == {404}


@pytest.fixture
def systemd(folder, monkeypatch):
    """A user's `sudo` and a `systemctl` whose store is ready once it is started. Returns what ran as root."""
    programs, log, started = folder.parent / "bin", folder.parent / "sudo.log", folder.parent / "started"
    programs.mkdir()
    started.mkdir()
    log.touch()
    (programs / "sudo").write_text(f'#!/bin/sh\nshift; echo "$1 $2" >> {log}; exec "$@"\n')
    (programs / "systemctl").write_text(
        f'#!/bin/sh\ncase $1 in restart) test $2 != "$FAILING_UNIT" && touch {started}/$2;;\n'
        f"is-active) test -e {started}/$3;; esac\n"
    )
    for program in programs.iterdir():
        program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{programs}:{os.environ['PATH']}")
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    monkeypatch.setattr(launcher.downloads, "fetch", lambda *_: None)
    monkeypatch.setattr(launcher.presence, "is_ready", lambda _: (started / units.NAME).exists())
    monkeypatch.setattr(owner_links, "create", lambda settings: f"{settings.store_url}/sign-in#secret")
    return lambda: log.read_text().splitlines()


def test_only_the_units_need_sudo_and_a_new_link_needs_none(systemd):
    done = set_up("--name", "Léa", "--yes")
    as_root = ["install --mode=644", "systemctl daemon-reload", "systemctl enable", "systemctl restart"] * 2
    assert (done.exit_code, systemd()) == (0, as_root)
    assert f'"{units.NO_LINK}=1"' in (units.UNITS / units.NAME).read_text()
    lines = set_up("--yes").output.splitlines()
    assert {"http://lea.local:5001/", "https://lea.local:5000/sign-in#secret"} <= set(lines)
    assert shop_certificates.read_root(load()).fingerprint in "".join(map(str.strip, lines))
    assert systemd() == as_root


def serve_first_pages(monkeypatch):
    """Serve them on loopback, as `run` does."""
    monkeypatch.setattr(Settings, "first_page_port", find_free_port())
    settings = replace(load(), http_host="127.0.0.1")
    return first_page_server.serving(settings, shop_certificates.read_root(settings))


def read_page(port, path="/"):
    with closing(HTTPConnection("127.0.0.1", port)) as connection:
        connection.request("GET", path)
        return connection.getresponse().read().decode()


@pytest.mark.usefixtures("systemd")
def test_the_name_alone_leads_to_the_certificate_and_the_till_and_is_printed_while_it_does(monkeypatch):
    assert "Warning: the running store does not have port" in set_up("--name", "Léa", "--yes").output
    with serve_first_pages(monkeypatch):
        assert 'data-till="https://lea.local:5000/counter"' in read_page(short_address.PORT)
        assert read_page(short_address.PORT, "/shop.crt") == shop_certificates.read_root(load()).certificate_pem
        assert 'data-till=""' in read_page(load().first_page_port)
        printed = set_up("--yes").output
        assert "http://lea.local/" in printed.splitlines()
        assert "The name alone leads to the shop" in printed
    assert short_address.find_first_page(load()) == load().first_page_url
    restore_sheet.write(load(), "KEY")
    assert "type http://lea.local/ into" in restore_sheet.PATH.read_text()


def test_a_shop_of_an_older_version_gets_the_short_address_and_keeps_its_port_and_keeps_selling(folder, systemd):
    (folder / ".env").write_text("HTTP_PORT=7443\nSHORT_ADDRESS=off\n")
    set_up("--name", "Léa", "--yes")
    assert load().short_address == "off"
    (folder / ".env").write_text((folder / ".env").read_text().replace("SHORT_ADDRESS=off\n", ""))
    before, changed_ns = systemd(), (folder / ".env").stat().st_mtime_ns
    assert set_up("--yes").exit_code == 0
    assert (folder / ".env").stat().st_mtime_ns == changed_ns, "a store that is older than its .env is restarted"
    assert (load().short_address, load().http_port, systemd()) == ("on", 7443, before)


def test_setup_leaves_the_port_to_a_program_that_has_it():
    with socket.create_server(("127.0.0.1", short_address.PORT)):
        done = set_up("--name", "Léa", *QUIET)
    assert (done.exit_code, "Warning: another program uses port" in done.output, load().short_address) == (0, True, "")
    restore_sheet.write(load(), "KEY")
    assert "http://lea.local/" not in restore_sheet.PATH.read_text()


@pytest.mark.parametrize(("number", "cause"), [(errno.EADDRINUSE, "another program"), (errno.EACCES, "systemd unit")])
def test_a_store_that_cannot_have_the_port_warns_and_serves(monkeypatch, capsys, number, cause):
    set_up("--name", "Léa", *QUIET)
    bind = first_page_server.BoundedServer.server_bind

    def refuse(server):
        if server.server_address[1] == short_address.PORT:
            raise OSError(number, os.strerror(number))
        bind(server)

    monkeypatch.setattr(first_page_server.BoundedServer, "server_bind", refuse)
    machine_files.NOTES.path.mkdir(parents=True, exist_ok=True)
    machine_files.SHORT_ADDRESS_SERVED.path.touch()  # by a store that was killed
    with serve_first_pages(monkeypatch):
        assert "/shop.crt" in read_page(load().first_page_port)
        assert short_address.find_first_page(load()) == load().first_page_url
    assert cause in capsys.readouterr().err


def test_the_short_address_never_takes_the_shop_s_own_port():
    assert not short_address.is_wanted(
        Settings(store_address="a.local", short_address="on", http_port=short_address.PORT)
    )


def test_a_port_that_only_the_unit_may_use_is_accepted_if_it_is_free(folder, monkeypatch):
    monkeypatch.setattr(ports, "find_address", Mock(side_effect=ports.PortForbidden("This user may not.")))
    with socket.create_server(("127.0.0.1", 0)) as other:
        (folder / ".env").write_text(f"HTTP_PORT={other.getsockname()[1]}\n")
        assert "the port is in use" in set_up("--name", "Léa", *QUIET).output
    monkeypatch.setattr(ports, "has_listener", lambda *_: False)
    (folder / ".env").write_text("HTTP_PORT=443\n")
    assert (set_up("--name", "Léa", *QUIET).exit_code, load().http_port) == (0, 443)
    with pytest.raises(ports.PortForbidden):
        ports.choose(load(), "127.0.0.1", gets_unit=False)


def test_a_failed_inhibitor_stops_nothing_and_the_next_setup_adds_it_without_a_restart(systemd, monkeypatch):
    monkeypatch.setenv("FAILING_UNIT", units.INHIBITOR)
    done = set_up("--name", "Léa", "--yes")
    assert (done.exit_code, "may fall asleep" in done.output, "sign-in#secret" in done.output) == (0, True, True)
    (units.UNITS / units.INHIBITOR).unlink()  # as in a shop that version 1.3.0 has set up
    monkeypatch.setenv("FAILING_UNIT", units.NAME)
    done = set_up("--yes")
    assert (done.exit_code, "may fall asleep" in done.output, systemd().count("systemctl restart")) == (0, False, 3)


@pytest.mark.usefixtures("systemd")
def test_a_setup_without_root_starts_the_store_and_warns_of_sleep(folder, monkeypatch):
    (folder.parent / "bin/sudo").write_text("#!/bin/sh\nexit 1\n")
    monkeypatch.setattr(launcher.Store, "start_child", lambda _: (folder.parent / "started" / units.NAME).touch())
    done = set_up("--name", "Léa", "--yes")
    assert (done.exit_code, "may fall asleep" in done.output, [*units.UNITS.glob("*.service")]) == (0, True, [])


@pytest.mark.usefixtures("systemd")
def test_systemd_accepts_the_inhibitor_which_the_store_only_wants():
    units.install_inhibitor()
    unit = units.UNITS / units.INHIBITOR
    checked = subprocess.run(["systemd-analyze", "verify", unit], capture_output=True, text=True, check=False)
    assert (checked.returncode, checked.stderr) == (0, "")
    assert {"--what=sleep:handle-lid-switch", f"WantedBy={units.NAME}"} <= set(unit.read_text().split())


UNIT_OF_1_4_0 = """\
# Written by `store-manager autostart`.
[Unit]
Description=Store Manager
Wants=network-online.target
After=network-online.target time-sync.target
RequiresMountsFor="{folder}" "/srv/100%% data"
StartLimitIntervalSec=0

[Service]
User=1234
WorkingDirectory={folder}/
Environment="LAB_HOME=/srv/100%% data" "LAB_NETWORK=127.0.9" "LAB_NO_LINK=1"
ExecStart="{folder}/.venv/bin/store-manager" run --nodes 1
Restart=always
RestartSec=15
SuccessExitStatus=143
KillMode=mixed
OOMPolicy=continue
LimitNOFILE=100000
AmbientCapabilities=CAP_NET_BIND_SERVICE
NoNewPrivileges=yes

[Install]
WantedBy=multi-user.target
"""


@pytest.fixture
def old_unit(folder, systemd):
    """The unit of a running shop that version 1.4.0 has set up."""
    set_up("--name", "Léa", "--yes")
    assert (units.advise_renewal(folder, load()), len(systemd())) == (None, 8)
    (units.UNITS / units.NAME).write_text(UNIT_OF_1_4_0.format(folder=folder))
    return units.UNITS / units.NAME


@pytest.mark.parametrize(("is_shared", "restart"), [(False, ["systemctl restart"]), (True, [])])
def test_the_setup_renews_an_old_unit_and_changes_nothing_else(
    folder, systemd, old_unit, monkeypatch, is_shared, restart
):
    monkeypatch.setattr(launcher.member_state, "is_shared", lambda: is_shared)
    files, lines = read_files(folder), set(old_unit.read_text().splitlines())
    for _ in range(2):
        assert set_up("--yes").exit_code == 0
        assert systemd()[8:] == ["install --mode=644", "systemctl daemon-reload", *restart]
    assert lines | {"CapabilityBoundingSet=CAP_NET_BIND_SERVICE"} < set(old_unit.read_text().splitlines())
    assert (read_files(folder), units.advise_renewal(folder, load())) == (files, None)


@pytest.mark.usefixtures("old_unit")
def test_the_first_setup_after_an_upgrade_does_not_restart_a_machine_that_has_joined(folder, systemd, monkeypatch):
    monkeypatch.setattr(launcher.member_state, "is_shared", lambda: True)
    env = folder / ".env"
    env.write_text(env.read_text().replace("HTTP_PORT=5000\n", "").replace("SHORT_ADDRESS=on\n", ""))
    os.utime(env, (1, 1))
    cluster = launcher.local_nodes.find_cluster(1)
    cluster.directory.mkdir(parents=True)
    cluster._write(cluster._record)  # as its last start has done
    os.utime(machine_files.CLUSTER_RECORD.inside(cluster.directory).path, (2, 2))

    assert "takes effect after `make restart`" in set_up("--yes").output
    assert systemd()[8:] == ["install --mode=644", "systemctl daemon-reload"]
    assert (units.find_variable("LAB_NETWORK"), units.is_outdated(folder)) == ("127.0.9", False)
    assert {"HTTP_PORT=5000", "SHORT_ADDRESS=on"} <= set(env.read_text().splitlines())


@pytest.mark.usefixtures("old_unit")
def test_an_old_unit_stays_without_autostart_or_without_root(folder):
    assert set_up("--yes", "--no-autostart").exit_code == 0
    (folder.parent / "bin/sudo").write_text("#!/bin/sh\nexit 1\n")
    done = set_up("--yes")
    assert (done.exit_code, "was not renewed" in done.output, units.is_outdated(folder)) == (0, True, True)


def test_a_start_and_an_upgrade_say_how_an_old_unit_is_renewed(folder, old_unit, monkeypatch, capsys):
    advice = "Run `make setup` again to renew it."
    monkeypatch.setattr(startup.server, "find_address", Mock(side_effect=DeploymentInvalid("Enough.")))
    assert advice in CliRunner().invoke(main, ["run"]).output
    monkeypatch.setattr(trial_run.member_state, "exists", lambda: True)
    monkeypatch.setattr(trial_run.downloads, "fetch", Mock())
    for step in (trial_run.download, trial_run.check):
        step()
        assert advice in capsys.readouterr().out
    assert " autostart` again" in units.advise_renewal(folder, Settings())
    assert units.advise_renewal(folder.parent, load()) is None
    old_unit.write_text(f"[Service]\nWorkingDirectory={folder}/\n")  # the operator's own
    assert units.advise_renewal(folder, load()) is None


def test_the_unit_leaves_every_path_writable_and_expects_nothing_that_1_4_0_lacks(folder):
    lines = units.describe(folder, folder, 1).splitlines()
    of_paths = ("Protect", "Private", "ReadOnly", "ReadWrite", "Inaccessible", "RestrictSUIDSGID", "DynamicUser")
    assert not [line for line in lines if line.startswith((*of_paths, "Type=", "Watchdog", "MemoryDenyWriteExecute"))]
    assert f"ConditionPathExists={units.find_program()}" in lines
    assert "CapabilityBoundingSet=~" in units.describe(Path("/"), Path("/"), 1).splitlines(), "root writes anywhere"


def test_the_unit_of_another_shop_stays(folder, systemd):
    unit = units.describe(folder.parent, folder.parent, 1)
    (units.UNITS / units.NAME).write_text(unit)
    with pytest.raises(DeploymentInvalid, match="starts the shop in"):
        units.install(units.describe(folder, Path(".lab"), 1), folder)
    assert ((units.UNITS / units.NAME).read_text(), systemd()) == (unit, [])


def test_a_terminal_of_24_lines_shows_the_whole_second_code(capsys):
    set_up("--name", "La Librairie du Vieux Port de Montréal", "--yes", "--no-autostart")
    qr_codes.show(load(), f"{load().store_url}/sign-in#K7QM-2XPD-9RTA")
    after_title = capsys.readouterr().err.partition("owner, once.\n")[2].splitlines()
    assert len(after_title) <= 23, "the prompt takes a line"


def test_the_unit_is_installed_only_with_autostart_and_starts_the_chosen_number_of_nodes(systemd):
    done = set_up("--name", "Léa", "--yes", "--no-autostart", "--nodes", 3)
    assert ("`store-manager run --nodes 3` starts the store" in done.output, systemd()) == (True, [])
    assert set_up("--yes", "--autostart", "--nodes", 3).exit_code == 0
    assert " run --nodes 3\n" in (units.UNITS / units.NAME).read_text()
