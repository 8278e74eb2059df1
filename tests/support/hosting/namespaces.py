"""A shop's network, made of namespaces and without a link to this machine's, so no multicast leaves it. Needs root."""

import ctypes
import os
import re
import subprocess
import sys
from contextlib import contextmanager, suppress
from pathlib import Path

import psutil

from tests.support.hosting.cluster_commands import ROOT
from tests.support.waiting import eventually, until

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
SUBNET = "10.56.0"
HERE = f"{SUBNET}.1"
PROGRAM = Path(sys.executable).with_name("store-manager")
AVAHI = "[server]\nhost-name=tablet\nuse-ipv6=no\nenable-dbus=no\n[publish]\ndisable-publishing=yes\n"


def _ip(*commands, options=()):
    subprocess.run(["ip", *options, "-batch", "-"], input="\n".join(commands), text=True, check=True)


@contextmanager
def shop_network(folder):
    """Move this thread, and all that it starts, to `HERE` on a new switch. Avahi finds the names in `.local` for it.

    The thread never comes back. Its /run is empty, so it reaches neither this machine's Avahi nor its systemd.
    """
    assert ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) == 0, "the namespaces could not be made"
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
    _ip("link set lo up", "link add switch address 02:00:00:00:01:00 up type bridge mcast_snooping 0")
    _ip(f"address add {HERE}/24 dev switch", "link add spare up master switch type veth peer name plug")
    _ip("link set plug up")  # a switch without any cable would be down
    (folder / "avahi.conf").write_text(AVAHI)
    command = ["avahi-daemon", "--no-chroot", "--no-drop-root", "--no-rlimits", "--file", folder / "avahi.conf"]
    with subprocess.Popen(["setpriv", "--pdeathsig", "TERM", *command]) as avahi:
        try:
            until(Path("/run/avahi-daemon/socket").exists, "Avahi runs")
            yield
        finally:
            avahi.terminate()


class Machine:
    """A bare machine on the switch, with an empty folder in which `store-manager` is typed."""

    def __init__(self, folder, number):
        (folder / ".lab").mkdir(parents=True)
        (folder / ".lab" / "jars").symlink_to(ROOT / ".lab" / "jars")
        self.folder, self.address, self._name = folder, f"{SUBNET}.{number}", f"machine{number}"
        self._log = folder.with_suffix(".log")
        _ip(f"netns add {self._name}")
        _ip(f"link add {self._name} up master switch type veth peer name eth0 netns {self._name}")
        inside = "link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up"
        _ip(*inside, options=("-n", self._name))
        self._command = ["setpriv", "--pdeathsig", "KILL", "ip", "netns", "exec", self._name, PROGRAM]
        kept = {name: os.environ[name] for name in ("PATH", "HOME", "LANG", "TMPDIR") if name in os.environ}
        self._options = {"cwd": folder, "env": kept | {"PYTHONPATH": str(ROOT)}, "text": True}

    @property
    def prefix(self):
        """What runs a command on this machine."""
        return self._command[:-1]

    def cut(self):
        """Drop its packets at the switch, so that nobody is told."""
        _ip(f"link set {self._name} nomaster")

    def plug(self):
        _ip(f"link set {self._name} master switch")

    def move(self, address):
        _ip("address flush dev eth0", f"address add {address}/24 dev eth0", options=("-n", self._name))
        self.address = address

    def type(self, *arguments):
        """Return what a command prints."""
        done = subprocess.run([*self._command, *arguments], input="", capture_output=True, check=False, **self._options)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    @contextmanager
    def terminal(self, *arguments):
        """Leave a command running in a terminal. At the end, it is stopped."""
        with self._log.open("w") as log:
            streams = {"stdin": subprocess.PIPE, "stdout": log, "stderr": log, "start_new_session": True}
            self._process = subprocess.Popen([*self._command, *arguments], **streams, **self._options)
        with self._process:
            try:
                yield self
            finally:
                self._process.terminate()
                print(re.sub(r"(?m)^(Schema|.*level.:.info).*\n", "", self._log.read_text()))  # noqa: T201 - shown if the drill fails

    def read(self, text):
        """Return all that the terminal shows, once it shows this text."""
        eventually(lambda: text in self._log.read_text() or self._process.poll() is not None, 600)
        assert text in self._log.read_text(), self._log.read_text()[-3000:]
        return self._log.read_text()

    def answer(self, question, answer):
        self.read(question)
        print(answer, file=self._process.stdin, flush=True)

    def burn(self):
        """Cut the cable, so that nobody is told, and kill the terminal's processes."""
        _ip(f"link delete {self._name}")
        terminal = psutil.Process(self._process.pid)
        processes = [terminal, *terminal.children(recursive=True)]
        for process in processes:
            with suppress(psutil.NoSuchProcess):
                process.kill()
        self._process.wait()
