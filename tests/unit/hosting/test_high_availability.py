"""What a shop's machines conclude, and what they refuse before anything changes. No node runs."""

import errno
import shutil
import socket
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import CliRunner
from hypothesis import given
from hypothesis import strategies as st

from store_manager import clocks, machine_files
from store_manager.cli import main
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import join_client, join_server, member_alarms, member_state, peer_api
from store_manager.hosting.high_availability.absences import MAX_BEHIND_S, Absence
from store_manager.hosting.high_availability.cluster_view import Status, View
from store_manager.hosting.high_availability.heartbeat import Heartbeat
from store_manager.hosting.high_availability.join_codes import Code
from store_manager.hosting.high_availability.rosters import Member, Roster
from store_manager.hosting.network import mdns, short_address
from store_manager.hosting.node.networked_node import Contacts, Ring
from store_manager.hosting.run import data_copies
from store_manager.services.system.machine_states import (
    GrowthStep,
)
from store_manager.settings import load
from store_manager.settings.names import NAMES
from store_manager.utils import durable_files
from tests.support.plugins.skips import needs_linux

pytestmark = needs_linux

RIGHT_CLOCK = SimpleNamespace(measure_lag_s=lambda: 0)
THREE = Roster(
    tuple(Member(number, f"id{number}", f"host{number}", number - 1, 6999 + number) for number in (1, 2, 3)),
    GrowthStep.READY,
)
SELLING = {"factor": 3, "is_serving": True, "can_sell": True}
CODES = st.builds(
    Code, st.ip_addresses(v=4).map(str), st.binary(min_size=14, max_size=14), st.binary(min_size=10, max_size=10)
)


def view_of(me, statuses, roster=THREE):
    members = {one.number: one for one in roster.members}
    told = {
        number: Status(members[number].machine_id, "", roster, node_serial=members[number].serial, **values)
        for number, values in statuses.items()
    }
    return View(roster, members[me], told)


@given(CODES)
def test_a_code_is_read_as_people_type_it(code):
    assert Code.parse(f" {str(code).lower().replace('-', ' ').replace('o', '0').replace('i', '1')}\n") == code


@given(CODES, st.integers(0, 5), st.text(max_size=60))
def test_a_mistyped_code_is_refused(code, place, nonsense):
    text = str(code)
    for typed in (
        text[:place] + text[place + 1 :],
        text[:place] + ("A" if text[place] != "A" else "B") + text[place + 1 :],
        nonsense,
    ):
        with pytest.raises(DeploymentInvalid, match="mistyped"):
            Code.parse(typed)


@given(st.lists(st.integers(1, 3), max_size=30))
def test_a_new_node_never_has_the_port_of_a_present_one_and_outranks_the_former(numbers):
    roster = THREE.at(GrowthStep.WAITING)
    for number in numbers:
        before, roster = roster, roster.with_new_node(GrowthStep.WAITING, number, "new", "host")
        assert roster.newest.port not in {one.port for one in before.members}
        assert roster.rank > replace(before, version=1000).rank


def test_a_replacement_has_the_port_of_the_node_that_it_replaces():
    assert THREE.with_new_node(GrowthStep.SURVIVORS, 2, "new", "host").newest.port == 7001


def test_after_an_unfinished_replacement_the_next_node_has_another_port():
    assert THREE.at(GrowthStep.STREAMING).with_new_node(GrowthStep.SURVIVORS, 2, "new", "host").newest.port == 7003


def test_no_roster_from_before_factor_3_outranks_a_later_one():
    assert THREE.rank > THREE.with_new_node(GrowthStep.WAITING, 2, "id2", "host2").rank


@pytest.mark.parametrize(
    ("statuses", "holder"),
    [
        ({1: SELLING, 2: SELLING, 3: SELLING}, 1),
        ({1: SELLING, 2: SELLING, 3: SELLING | {"has_name": True}}, 3),
        ({1: {"is_serving": True, "has_name": True}, 2: SELLING, 3: SELLING}, 2),
        ({2: SELLING | {"has_name": True}, 3: SELLING | {"has_name": True}}, 2),
        ({1: {}, 3: {"is_serving": True}}, 3),
    ],
    ids=["the first", "it stays", "no quorum", "two holders", "nobody sells"],
)
def test_one_machine_gets_the_name(statuses, holder):
    assert [me for me in statuses if view_of(me, statuses).gets_name] == [holder]


def test_only_the_first_machine_leads_before_factor_3():
    others = {2: SELLING, 3: SELLING}
    assert [view_of(me, others, THREE.at(GrowthStep.FACTOR_2)).leads for me in others] == [False, False]
    assert [view_of(me, others, THREE.at(GrowthStep.FACTOR_3)).leads for me in others] == [True, False]


@pytest.mark.parametrize(
    ("own", "others", "fault"),
    [
        ({}, [{"skew_s": 300}, {"skew_s": 301}], "differs"),
        ({}, [{"skew_s": 300}], "differs"),
        ({}, [{"skew_s": 300}, {"skew_s": 1}], None),
        ({"lag_s": 3600}, [{"lag_s": 3600}, {"lag_s": 3600}], "gone back"),
        ({"lag_s": 3600}, [{"lag_s": 3600}, {}], None),
        ({"lag_s": 3600}, [], "gone back"),
    ],
    ids=["outvoted", "one against one", "another is wrong", "all went back", "its former time was wrong", "unheard"],
)
def test_a_machine_with_a_wrong_clock_stops(own, others, fault):
    found = view_of(1, {1: SELLING | own} | dict(enumerate(others, start=2))).find_fault()
    assert fault in found if fault else found is None


def test_a_machine_is_late_by_an_absence_in_a_saved_roster_but_all_may_be_off_for_longer():
    later = {"time_s": 1000 + MAX_BEHIND_S + 1}
    roster = THREE.at(GrowthStep.FACTOR_3, replace(THREE.members[2], absent_since_s=1000))
    assert "It gets a new copy by itself" in view_of(3, {1: SELLING, 3: later}, roster).find_fault()
    assert view_of(3, {1: SELLING, 3: later}).find_fault() is None


@pytest.mark.parametrize(
    ("other", "is_late"),
    [
        ({}, True),
        ({"absences": (Absence(2, repaired_s=1500),)}, True),
        ({"absences": (Absence(2, repaired_s=2001),)}, False),
        ({"absences": (Absence(2, repaired_s=9e9),)}, True),
    ],
    ids=["unrepaired", "repaired too early", "repaired", "by a wrong clock"],
)
def test_only_a_later_repair_ends_an_absence(other, is_late):
    own = {"time_s": 2 * MAX_BEHIND_S, "absences": (Absence(2, 1000, 2000),)}
    assert view_of(1, {1: own, 2: other, 3: {}}).is_late(THREE.members[2]) == is_late


@pytest.mark.parametrize(
    ("heartbeat", "received", "is_heard"), [(6, 6, True), (6, 5, False), (5, 6, False), (6, 1, False)]
)
def test_a_node_is_heard_only_if_its_heartbeat_and_its_own_messages_arrive(heartbeat, received, is_heard):
    contacts = Contacts()
    contacts.update(Ring(3, {0: "node"}, {"node": 5}, {"node": 5}), 1)
    contacts.update(Ring(3, {0: "node"}, {"node": heartbeat}, {"node": received}), 2)
    assert (contacts.heard_s[0] > 0) == is_heard


@pytest.fixture
def folder(tmp_path, monkeypatch):
    for name in (*NAMES, "LAB_HOME", "LAB_NETWORK", "SUDO_USER"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(mdns, "require_free", lambda _: None)
    monkeypatch.setattr(mdns, "is_found", lambda _: True)
    for name in ("first", "new"):
        (tmp_path / name).mkdir()
    monkeypatch.chdir(tmp_path / "first")
    return tmp_path


def type_command(*arguments):
    return CliRunner().invoke(main, list(map(str, arguments)))


def set_up(*arguments):
    Path(".env").write_text("HTTP_PORT=5380\n")
    done = type_command("setup", "--yes", "--no-autostart", *arguments)
    assert done.exit_code == 0, done.output


@pytest.mark.parametrize(
    ("arguments", "shops", "setting", "reason"),
    [
        ((), ["store-1"], "", "access keys"),
        (("--address", "127.0.0.1"), ["store-1"], "", "fixed address"),
        (("--name", "Léa"), ["store-3"], "", "one node"),
        (("--name", "Léa"), ["store-1"], "CASSANDRA_STOCK_CONSISTENCY=ONE", "need LOCAL_QUORUM"),
        (("--name", "Léa"), ["store-1"], "", "does not run"),
    ],
)
@pytest.mark.usefixtures("folder")
def test_a_shop_that_can_not_grow_is_told_why(arguments, shops, setting, reason):
    if arguments:
        set_up(*arguments)
    for shop in shops:
        Path(".lab", shop).mkdir(parents=True)
    with Path(".env").open("a") as file:
        file.write(setting)
    refused = type_command("machines", "invite")
    assert (refused.exit_code, reason in refused.output) == (1, True), refused.output
    assert not member_state.exists()


@pytest.mark.usefixtures("folder")
def test_a_node_whose_first_start_was_interrupted_is_not_started_again():
    set_up("--name", "Léa")
    member_state.found("127.0.108.1")
    waiting = member_state.Membership("id3", THREE.at(GrowthStep.STREAMING), "127.0.108.1")
    assert Heartbeat(load(), waiting, RIGHT_CLOCK).view().needs_node
    assert not Heartbeat(load(), replace(waiting, tried_serial=2), RIGHT_CLOCK).view().needs_node


@pytest.mark.usefixtures("folder")
def test_a_machine_with_a_full_disk_still_answers_the_others(monkeypatch):
    def refuse(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    set_up("--name", "Léa")
    member_state.found("127.0.108.1")
    heartbeat = Heartbeat(load(), member_state.Membership("id3", THREE, "127.0.108.1", node_serial=2), RIGHT_CLOCK)
    monkeypatch.setattr(durable_files, "write", refuse)
    assert (
        heartbeat.exchange(Status("id1", "127.0.109.1", THREE.at(GrowthStep.FACTOR_3))).roster.step
        == GrowthStep.FACTOR_3
    )


@pytest.mark.usefixtures("folder")
def test_clocks_raise_an_alarm_while_any_two_are_over_five_seconds_apart(monkeypatch):
    set_up("--name", "Léa")
    monkeypatch.setattr(member_alarms, "DOWN_AFTER_S", -1)

    def report(skew_s):
        view = view_of(1, {1: SELLING, 2: SELLING | {"skew_s": skew_s}, 3: SELLING | {"skew_s": -skew_s}})
        membership = member_state.Membership("id1", THREE, "")
        member_alarms.Reporter(SimpleNamespace(settings=load(), view=lambda: view, membership=membership)).report()
        return machine_files.ALARM.named("CLOCKS_DIFFER").find()

    assert report(3) == "The clock of machine 2 is 6 s ahead of that of machine 3."
    assert report(2.5) is None


@pytest.mark.usefixtures("folder")
def test_the_data_from_before_a_refill_expire():
    for name in ("node1", "outdated-20200101T000000Z"):
        Path(".lab/store-1", name).mkdir(parents=True)
    kept = data_copies.set_aside(Path(".lab/store-1/node1"))
    data_copies.remove_expired()
    assert list(Path(".lab/store-1").iterdir()) == [kept]


@pytest.mark.usefixtures("folder")
def test_idle_connections_of_other_devices_leave_room_for_a_member():
    member_state.found("127.0.108.1")
    with peer_api.serving("127.0.108.1", lambda *_: {"heard": True}, lambda: ["127.0.0.1"]), ExitStack() as idle:
        for number in range(6 * peer_api.MAX_CONNECTIONS_PER_DEVICE):
            source = f"127.0.109.{1 + number % 6}", 0
            idle.enter_context(socket.create_connection(("127.0.108.1", peer_api.PORT), source_address=source))
        assert peer_api.call("127.0.108.1", peer_api.make_context(), {}) == {"heard": True}


@pytest.fixture
def invitation(folder, monkeypatch):
    """The code of a first machine whose node counts as running. The test then types in the new machine's folder."""
    set_up("--name", "Léa")
    with Path(".env").open("a") as file:
        file.write(
            f"SMTP_PASSWORD=a # b\nSMTP_USERNAME=lea\nSTORE_CERTIFICATES={Path('.lab/certificates').absolute()}\n"
        )
    monkeypatch.setenv("HTTP_HOST", "127.0.108.1")
    member_state.found("127.0.108.1")
    heartbeat = Heartbeat(load(), member_state.find(), RIGHT_CLOCK)
    describe = heartbeat.describe
    heartbeat.describe = lambda: replace(describe(), factor=1)
    monkeypatch.setattr(member_state.Membership, "save", _saving_only_at(folder / "new"))
    door = join_server.JoinServer(heartbeat, folder)
    with peer_api.serving("127.0.108.1", door.respond), _listening("127.0.108.1", 7000, 9042):
        code = peer_api.call("127.0.108.1", peer_api.make_context(), {"call": "invite", "replace": None})["code"]
        monkeypatch.chdir(folder / "new")
        monkeypatch.setenv("HTTP_HOST", "127.0.109.1")
        yield SimpleNamespace(code=code, heartbeat=heartbeat)


def _saving_only_at(folder, save=member_state.Membership.save):
    """Both machines share this process, and so its working directory."""
    return lambda membership: membership.member.number > 1 and Path.cwd() == folder and save(membership)


@contextmanager
def _listening(address, first, second):
    with socket.create_server((address, first)), socket.create_server((address, second)):
        yield


def join(invitation):
    return type_command("setup", "--join", invitation.code, "--yes", "--no-autostart")


def test_a_machine_that_joins_gets_the_shops_settings_and_keys_once(invitation):
    assert "machine 2" in join(invitation).output
    assert (load().store_address, load().http_port, load().smtp_password) == ("lea.local", 5380, "a # b")
    secrets = [Path(".env"), *Path().glob(".lab/**/*.key"), *Path().glob(".lab/**/*.pem")]
    assert {one.stat().st_mode & 0o777 for one in secrets} == {0o600}
    assert "wrong, used, or older" in join(invitation).output

    assert type_command("reset", "--yes").exit_code == 0
    assert "has left lea.local" in type_command("run").output


def test_a_machine_that_has_just_started_invites_if_the_node_of_the_first_responds(invitation, folder):
    assert join(invitation).exit_code == 0

    def invite_on_the_second_machine():
        just_started = Heartbeat(load(), member_state.find(), RIGHT_CLOCK)
        request = {"call": "invite", "replace": None}
        return join_server.JoinServer(just_started, folder).respond(request, is_member=True)

    assert Code.parse(invite_on_the_second_machine()["code"]).address == "127.0.108.1"

    describe = invitation.heartbeat.describe
    invitation.heartbeat.describe = lambda: replace(describe(), factor=0)
    with pytest.raises(DeploymentInvalid, match=r"node of machine 1 \(.*\)\. That machine runs, but"):
        invite_on_the_second_machine()


@pytest.mark.parametrize(
    ("heard", "refusal", "advises_a_rescue"),
    [
        ({1: SELLING | {"factor": 0}, 2: SELLING}, "node of machine 1 .* try again in a minute", False),
        ({1: SELLING, 2: SELLING | {"factor": 0}}, "node of machine 2 .* try again in a minute", False),
        ({1: SELLING}, "machine 2 .* is down", True),
        ({1: {"factor": 0}}, "machine 2 .* is down", True),
    ],
)
def test_a_refused_replacement_advises_a_rescue_only_if_a_second_machine_is_silent(heard, refusal, advises_a_rescue):
    view = view_of(1, heard)
    with pytest.raises(DeploymentInvalid, match=refusal) as refused:
        join_server.require_room(view, replaced=THREE.members[2])
    assert ("rescue" in str(refused.value)) == advises_a_rescue


@pytest.mark.parametrize(("own", "is_taken", "chosen"), [("", False, "on"), ("off", False, "off"), ("", True, "")])
def test_a_machine_that_joins_turns_on_its_short_address_if_it_may(invitation, monkeypatch, own, is_taken, chosen):
    Path(".env").write_text(f"SHORT_ADDRESS={own}\n")
    with socket.create_server(("127.0.109.1" if is_taken else "127.0.108.1", 0)) as other:
        monkeypatch.setattr(short_address, "PORT", other.getsockname()[1])
        done = join(invitation)
    assert (done.exit_code, load().short_address, "another program uses port" in done.output) == (0, chosen, is_taken)


def spoil(what, patch):
    match what:
        case "another release":
            patch.setattr(join_client, "describe_build", lambda: "0146a8d1")
        case "clock differs":
            patch.setattr(
                join_client, "clocks", SimpleNamespace(system_time=lambda: clocks.system_time() - timedelta(days=400))
            )
        case "on the disk":
            patch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=2**20))
        case "can't reach the new machine":
            patch.setattr(peer_api, "accepts", lambda address, _: address != "127.0.109.1")
        case "can't reach the shop's":
            patch.setattr(peer_api, "accepts", lambda address, port: (address, port) != ("127.0.108.1", 9042))
        case "multicast DNS":
            patch.setattr(mdns, "is_found", lambda _: False)
        case "has a shop already":
            Path(".lab/store-1").mkdir(parents=True)
        case "older than 15 minutes":
            patch.setattr(join_server, "time", SimpleNamespace(monotonic=lambda: float("inf")))


def test_a_machine_that_does_not_fit_is_refused_before_anything_changes(invitation):
    for reason in (
        *("another release", "clock differs", "on the disk", "can't reach the new machine", "can't reach the shop's"),
        *("multicast DNS", "older than 15 minutes", "has a shop already"),
    ):
        with pytest.MonkeyPatch.context() as patch:
            spoil(reason, patch)
            refused = join(invitation)
        assert (refused.exit_code, reason in refused.output) == (1, True), refused.output
        assert [one for one in Path().rglob("*") if one.is_file()] == []
        assert len(invitation.heartbeat.membership.roster.members) == 1


@pytest.mark.usefixtures("invitation")
def test_without_a_certificate_nobody_is_invited_or_told_a_status():
    for request in ({"call": "invite", "replace": None}, {"call": "exchange", "status": {}}):
        with pytest.raises(DeploymentInvalid, match="Only the shop's machines"):
            peer_api.call("127.0.108.1", peer_api.make_joining_context(None), request)
