"""Three clones of the last release are upgraded by `make upgrade`, one at a time, while the shop sells.

The tests continue each other. The third machine gets today's code first, and then tries today's `make upgrade`.
The machines are on loopback. They need the package registries, and the history of the repository.
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
from contextlib import ExitStack, closing
from dataclasses import replace

import pytest

from benchmarks import checkouts
from store_manager.database.connections import connect
from store_manager.hosting.upgrade import trial_run
from store_manager.settings import Settings
from store_manager.settings.loading import to_environment
from tests.support.database.cassandra_fixtures import Place, lab_cluster, settings_for
from tests.support.hosting.cluster_commands import ROOT
from tests.support.hosting.grown_shop import Computer, opened

pytestmark = [pytest.mark.three_machines, pytest.mark.timeout(2400)]

LAST_RELEASE = "d3fcba5d"
KEYSPACE = Settings().cassandra_keyspace
GATE = "import store_manager.services.system.upgrades as gates; print('open' if gates.read() else 'closed', end='!')"
AS_IF_FROM_1_4 = f"""
database.raw.execute(
    "UPDATE {KEYSPACE}.schema_migrations SET outcome = 'applied' "
    "WHERE book = 'store' AND name = '0015_begin_the_upgrade_to_1_5'"
)
"""
"""A store that has needed this migration comes from 1.4.0, and has not finished that upgrade."""

FINISH_AS_1_5 = "from store_manager.services.upkeep import finishing_upgrades; finishing_upgrades.finish()"
LIST_TABLES = "print(*database.cluster.metadata.keyspaces[database.keyspace].tables)"


def type_in(folder, command, environment=(), status=0):
    kept = {
        name: value
        for name, value in os.environ.items()
        if not name.startswith(("LAB_", "CASSANDRA_", "PYTHON", "MAKE", "GIT_"))
    }
    kept |= {"PIP_COMPILE": "0", "PYTHON": os.path.realpath(sys.executable), **dict(environment)}
    done = subprocess.run(["bash", "-ec", command], cwd=folder, env=kept, capture_output=True, text=True, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return (done.stdout + done.stderr).strip()


class Clone(Computer):
    def __init__(self, origin, number):
        type_in(origin.parent, f"git clone -q origin machine{number}; make -C machine{number} install")
        folder = origin.with_name(f"machine{number}")
        super().__init__(folder, f"127.0.{110 + number}.1", source=folder)

    def command(self, *arguments):
        return [str(self.folder / ".venv/bin/store-manager"), *map(str, arguments)]

    def upgrade(self, status=0):
        return type_in(self.folder, "make upgrade", self.environment, status)

    def run_script(self, script):
        return type_in(self.folder, f"echo {shlex.quote(script)} | .venv/bin/store-manager shell", self.environment)


def publish(origin):
    type_in(origin, "git add . && git -c user.name=A -c user.email=a@b.c commit -qm Next")
    return type_in(origin, "git rev-parse --short=12 HEAD")


def copy_present_code(origin):
    type_in(origin, "git rm -rq .")
    listed = subprocess.run(
        ["git", "ls-files", "-co", "--exclude-standard"], cwd=ROOT, capture_output=True, text=True, check=True
    )
    for name in listed.stdout.splitlines():
        if (ROOT / name).is_file():
            (origin / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, origin / name)


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new, 1))


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    origin = tmp_path_factory.mktemp("rolling") / "origin"
    shutil.copytree(checkouts.find(LAST_RELEASE), origin)
    (disk := origin.with_name("disk")).mkdir()
    type_in(origin, "git init -q")
    publish(origin)
    machines = [Clone(origin, number) for number in (1, 2, 3)]
    with opened(machines[0]) as shop, ExitStack() as shop.till:
        shop.origin, shop.disk = origin, disk
        shop.set_up("--backup-to", disk)
        shop.create_key(machines[0])
        for machine in machines[1:]:
            shop.join(machine, shop.invite(machines[0]))
        shop.await_protection(*machines)
        shop.till.enter_context(shop.selling())
        yield shop


def upgrade_while_selling(shop, machine):
    shop.target = next(one for one in shop.computers if one is not machine)
    shop.await_sales()
    with shop.without_failure():
        assert shop.commit in machine.upgrade()
        shop.await_protection(*shop.computers)
        shop.target = machine
    assert shop.get(machine, "/health")["build"] == shop.commit


def test_a_shop_that_has_not_finished_its_last_upgrade_is_refused_before_anything_pauses(shop):
    copy_present_code(shop.origin)
    shop.commit = publish(shop.origin)
    shop.target = third = shop.computers[2]
    shop.await_sales()
    before = shop.get(third, "/health")["build"]
    third.run_script(AS_IF_FROM_1_4)  # the leader has just looked for an upgrade, and looks again only in 20 minutes
    with shop.without_failure():
        assert trial_run.TWO_WAYS in third.upgrade(status=2)
    assert "waits for `make upgrade`" not in third.log.read_text()
    assert shop.get(third, "/health")["build"] == before
    third.run_script(FINISH_AS_1_5)


def test_one_machine_is_upgraded_and_sells_beside_two_of_the_last_release(shop):
    upgrade_while_selling(shop, shop.computers[2])


def test_the_last_release_restores_the_newest_backup_of_the_upgraded_machine(shop, tmp_path):
    first, _, third = shop.computers
    shop.target, sold = first, set(shop.sold)
    newest = re.search(r"\S+\.backup\.age", third.type("backup", "--new-disk"))[0]
    spare = Computer(tmp_path / "spare", "127.0.114.1", source=checkouts.find(LAST_RELEASE))
    with lab_cluster("drill-rolling-upgrade", 1, "127.0.114") as cluster:
        settings = replace(settings_for(Place(tuple(cluster.addresses)), 1), cassandra_keyspace=KEYSPACE)
        sheet = first.folder / "restore-sheet.txt"
        printed = spare.type("restore", shop.disk, "--key", sheet, "--yes", **to_environment(settings))
        assert (newest in printed, " 0 wrong" in printed) == (True, True), printed
        with closing(connect(settings)) as database:
            orders = database.raw.execute(f"SELECT order_id, status FROM {KEYSPACE}.orders")
            assert sold <= {str(one["order_id"]) for one in orders if one["status"] == "FULFILLED"}


def test_a_version_that_does_not_start_is_taken_back_but_its_change_of_the_data_is_not(shop):
    package, third = shop.origin / "store_manager", shop.computers[2]
    (shop.origin / "migrations/0099_begin.py").write_text('"""A release."""\n\n\ndef migrate(step):\n    pass\n')
    edit(package / "schema/packaged.py", ",\n)", ',\n    "0099_begin",\n)')
    edit(
        package / "hosting/run/startup.py",
        "    stand_in.make_way()\n",
        "    raise deployments.MachineStopped('Broken')\n",
    )
    publish(shop.origin)
    with shop.without_failure():
        assert "has its former version again" in third.upgrade(status=2)
        shop.await_protection(*shop.computers)
    assert shop.get(third, "/health")["build"] == shop.commit
    assert "serves without changing the shop's tables" in third.log.read_text()


def test_the_last_release_takes_that_version_back_too(shop):
    second = shop.computers[1]
    with shop.without_failure():
        assert "has its former version again" in second.upgrade(status=2)
        shop.await_protection(*shop.computers)
    assert shop.get(second, "/health")["version"] == "1.5.0"


def test_no_machine_is_upgraded_while_another_is_down(shop):
    _, second, third = shop.computers
    edit(
        shop.origin / "store_manager/hosting/run/startup.py",
        "    raise deployments.MachineStopped('Broken')\n",
        "    stand_in.make_way()\n",
    )
    shop.commit = publish(shop.origin)
    second.stop()
    assert "Upgrade when one machine may fail" in third.upgrade(status=2)
    third.stop()
    assert "The two other machines must sell" in third.upgrade(status=2)
    third.start()
    second.start()
    shop.await_protection(*shop.computers)


def test_the_gate_opens_and_the_last_release_is_fenced_off_when_all_three_have_passed(shop):
    first, _, third = shop.computers
    for machine in shop.computers:
        assert "closed!" in third.run_script(GATE)
        assert "words" in third.run_script(LIST_TABLES).split()
        upgrade_while_selling(shop, machine)
    with shop.without_failure():
        shop.wait(lambda: "open!" in first.run_script(GATE), "the gate opens")
    assert "words" not in first.run_script(LIST_TABLES).split(), "the last release can't start without this table"
    shop.till.close()
    shop.require_clean_audit(first)
