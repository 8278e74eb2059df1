"""Three clones are upgraded by `make upgrade`, one at a time, while the shop sells. The tests continue each other.

They install packages, so they need the registries. The machines are on loopback.
"""

import os
import shutil
import subprocess
import sys
from contextlib import ExitStack

import pytest

from tests.support.hosting.cluster_commands import ROOT
from tests.support.hosting.grown_shop import Computer, opened

pytestmark = pytest.mark.timeout(2400)

GATE = "import store_manager.services.system.upgrades as gates; print('open' if gates.read() else 'closed', end='!')"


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

    def read_gate(self):
        return type_in(self.folder, f'echo "{GATE}" | .venv/bin/store-manager shell', self.environment)


def publish(origin):
    type_in(origin, "git add . && git -c user.name=A -c user.email=a@b.c commit -qm Next")
    return type_in(origin, "git rev-parse --short=12 HEAD")


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new, 1))


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    origin = tmp_path_factory.mktemp("rolling") / "origin"
    listed = subprocess.run(
        ["git", "ls-files", "-co", "--exclude-standard"], cwd=ROOT, capture_output=True, text=True, check=True
    )
    for name in listed.stdout.splitlines():
        if (ROOT / name).is_file():
            (origin / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, origin / name)
    type_in(origin, "git init -q")
    commit = publish(origin)
    machines = [Clone(origin, number) for number in (1, 2, 3)]
    with opened(machines[0]) as shop, ExitStack() as shop.till:
        shop.origin, shop.commit = origin, commit
        shop.set_up()
        shop.create_key(machines[0])
        for machine in machines[1:]:
            shop.join(machine, shop.invite(machines[0]))
        shop.await_protection(*machines)
        shop.till.enter_context(shop.selling())
        yield shop


def test_a_version_that_does_not_start_is_taken_back_but_its_change_of_the_data_is_not(shop):
    package, third = shop.origin / "store_manager", shop.computers[2]
    (shop.origin / "migrations/0099_begin.py").write_text('"""A release."""\n\n\ndef migrate(step):\n    pass\n')
    edit(package / "schema/packaged.py", ",\n)", ',\n    "0099_begin",\n)')
    edit(package / "services/system/upgrades.py", '"),\n)\n', '"),\n    Upgrade("9.0.0", "0099_begin", "drill"),\n)\n')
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


def test_no_machine_is_upgraded_while_another_is_down(shop):
    first, second, _ = shop.computers
    edit(
        shop.origin / "store_manager/hosting/run/startup.py",
        "    raise deployments.MachineStopped('Broken')\n",
        "    stand_in.make_way()\n",
    )
    shop.commit = publish(shop.origin)
    second.stop()
    assert "Upgrade when one machine may fail" in first.upgrade(status=2)
    first.stop()
    assert "The two other machines must sell" in first.upgrade(status=2)
    first.start()
    second.start()
    shop.await_protection(*shop.computers)


def test_the_gate_opens_when_all_three_have_passed(shop):
    first = shop.computers[0]
    for machine in shop.computers:
        shop.target = next(one for one in shop.computers if one is not machine)
        shop.await_sales()
        assert machine is first or "closed!" in first.read_gate()
        with shop.without_failure():
            assert shop.commit in machine.upgrade()
            shop.await_protection(*shop.computers)
        assert shop.get(machine, "/health")["build"] == shop.commit
    shop.wait(lambda: "open!" in first.read_gate(), "the gate opens")
    shop.till.close()
    shop.require_clean_audit(first)
