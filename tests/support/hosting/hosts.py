"""Machines on a network of their own, made of namespaces. Each has its own Docker engine. Needs root.

The network has no link to this machine's, and the kernel removes everything when the process of the tests ends.
"""

import ctypes
import os
import shutil
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path

from tests.support.waiting import until

CLONE_NEWNET = 0x40000000
UNSHARE = ("setpriv", "--pdeathsig", "KILL", "unshare", "--net")
BOOT = """
mount -t tmpfs none /run; hostname localhost; echo; read cable_is_plugged_in
dockerd --host unix://$0/docker.sock --data-root $0/disk --bridge none --iptables=false --ip-forward=false \
    --cgroup-parent machine$1.slice >>$0/docker.log 2>&1 &
wait
"""


@cache
def find_compose():
    has_plugin = subprocess.run(["docker", "compose", "version"], capture_output=True, check=False).returncode == 0
    return ("docker", "compose") if has_plugin else ("docker-compose",)


def _start(*command):
    """Return a process once it has printed a line, which it does in its new namespaces."""
    process = subprocess.Popen([*UNSHARE, *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert process.stdout.readline(), "the namespaces could not be made"
    return process


def _ip(process, *commands):
    enter = ["nsenter", "--net", "--target", str(process.pid), "ip", "-batch", "-"]
    return subprocess.run(enter, input="\n".join(commands), stdout=subprocess.PIPE, text=True, check=True).stdout


class Network:
    """A switch, and the clients at `address`."""

    def __init__(self, address):
        self.process = _start("sh", "-c", "echo; read end")
        self.ip("link add switch address 02:00:00:00:01:00 up type bridge", f"address add {address}/24 dev switch")
        self._inside = ThreadPoolExecutor(1, initializer=self._enter)

    def _enter(self):
        with Path(f"/proc/{self.process.pid}/ns/net").open("rb") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) == 0

    def ip(self, *commands):
        return _ip(self.process, *commands)

    def socket(self):
        """Return a socket that reaches this network only."""
        return self._inside.submit(socket.socket).result()

    def close(self):
        self._inside.shutdown()
        self.process.communicate()


class Host:
    """A machine; `directory` is its disk, with a copy of `compose/`."""

    def __init__(self, network, address, directory):
        self.network, self.address, self.directory = network, address, directory
        self.folder = directory / "compose" / "machine"
        self._number = int(address.rpartition(".")[2])
        self._port = f"port{self._number}"
        self._process = None

    def power_on(self):
        self.folder.mkdir(parents=True, exist_ok=True)
        boot = ("sh", "-ec", BOOT, self.directory, str(self._number))
        self._process = _start("--uts", "--pid", "--mount-proc", "--kill-child", *boot)
        card = f"eth0 address 02:00:00:00:00:{self._number:02x} netns {self._process.pid}"
        self.network.ip(f"link add {self._port} up master switch type veth peer name {card}")
        _ip(self._process, "link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up")
        os.write(self._process.stdin.fileno(), b"\n")
        until(lambda: self.run("docker", "ps", check=False), f"the engine of {self.address} answers")

    def power_off(self):
        """Kill all of its processes. The cable goes first, so that nobody is told that a connection has ended."""
        if self._process:
            self.network.ip(f"link delete {self._port}")
            self._process.kill()
            self._process.communicate()
            self._process = None

    def lose_disk(self):
        self.power_off()
        until(lambda: shutil.rmtree(self.directory, ignore_errors=True) or not self.directory.exists())

    def cut_off(self):
        """Drop its packets at the switch; its own link stays up."""
        self.network.ip(f"link set {self._port} nomaster")

    def reconnect(self):
        self.network.ip(f"link set {self._port} master switch")

    def change_address(self, address):
        _ip(self._process, "address flush dev eth0", f"address add {address}/24 dev eth0")
        self.address = address

    def has(self, address):
        return bool(self._process and _ip(self._process, f"address show to {address}"))

    def run(self, *command, check=True):
        environment = os.environ | {"DOCKER_HOST": f"unix://{self.directory}/docker.sock"}
        done = subprocess.run(
            command,
            env=environment,
            cwd=self.folder,
            input="",
            capture_output=True,
            text=True,
            check=False,
            timeout=900,
        )
        assert done.returncode == 0 or not check, done.stdout + done.stderr
        return done.stdout

    def compose(self, words, *, check=True):
        return self.run(*find_compose(), *words.split(), check=check)
