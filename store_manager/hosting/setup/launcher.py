"""Starts the store for `store-manager setup`: by its systemd unit, or else in this terminal."""

from __future__ import annotations

import os
import subprocess
import time
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager import machine_files, readiness
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import member_state, peer_api
from store_manager.hosting.network import presence
from store_manager.hosting.node import downloads
from store_manager.hosting.run import local_nodes, turns
from store_manager.hosting.system import systemd, version_switch
from store_manager.settings import load, trials
from store_manager.utils.progress import console, showing_steps

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.settings import Settings

START_TIMEOUT_S, RESTART_TIMEOUT_S = 1200.0, 30.0
POLL_S = 0.5


class Store:
    """The store of this folder. `settings` reach its database."""

    def __init__(self, nodes: int) -> None:
        self._nodes = nodes
        self._child: subprocess.Popen[bytes] | None = None

    @property
    def settings(self) -> Settings:
        """The settings as `.env` has them now."""
        return local_nodes.point_at_shop(load(), self._nodes)

    def is_running(self) -> bool:
        """Tell whether the store runs or starts, under the unit or in any terminal."""
        if presence.find_served_outage(load()):
            return True
        if not local_nodes.are_used():
            return presence.is_ready(load())
        cluster = local_nodes.find_cluster(self._nodes)
        is_member = member_state.exists() and version_switch.is_store_running()
        return is_member or systemd.is_active_for(Path.cwd()) or any(map(cluster.process, cluster.nodes))

    def is_up_to_date(self) -> bool:
        """Tell whether the store is ready, and has started since `.env` was last changed."""
        shop_folder = local_nodes.find_cluster(self._nodes).directory
        record = machine_files.CLUSTER_RECORD.inside(shop_folder).path  # every start writes it
        has_started = local_nodes.are_used() and record.exists()
        is_older = has_started and record.stat().st_mtime < machine_files.ENV_FILE.path.stat().st_mtime
        return not is_older and presence.is_ready(load())

    def start(self, *, renews_unit: bool) -> None:
        """Return when the store is ready with the present settings. Raises ClickException and DeploymentInvalid."""
        if self.is_up_to_date():
            if systemd.is_active_for(Path.cwd()):
                if renews_unit and systemd.is_outdated(Path.cwd()):
                    self._renew_unit()
                _start_at_boot()
                _keep_awake()
            else:
                click.echo("The store runs in another terminal. To install its unit, stop it and run the setup again.")
            return
        if self.is_running() and not systemd.is_active_for(Path.cwd()):
            raise click.ClickException("The settings are saved. Stop the running store, then run the setup again.")
        with stopping_in_turn("The settings are saved."):
            self._start_anew()

    def _start_anew(self) -> None:
        try:
            self._start_unit()
        except DeploymentInvalid as error:
            if self.is_running():
                raise click.ClickException(f"The store was not restarted, because {error.message}.") from error
            click.echo(f"The store will not start with this machine, because {error.message}. It starts here instead.")
            self.start_child()
        else:
            _keep_awake()
            with showing_steps("Starting the store"):
                self._await_ready()
            click.echo("The store runs, and starts with this machine. `make status` says how it is.")

    def _renew_unit(self) -> None:
        try:
            systemd.renew(Path.cwd())
        except DeploymentInvalid as error:
            click.echo(f"The systemd unit was not renewed, because {error.message}.")
            return
        if member_state.is_shared():  # the other machines may need this one now
            click.echo("The systemd unit is renewed. It takes effect after `make restart`.")
            return
        click.echo("The store restarts with a renewed systemd unit. Tills sell offline meanwhile.")
        systemd.restart()
        with showing_steps("Starting the store"):
            self._await_ready()

    def _start_unit(self) -> None:
        if not local_nodes.are_used():
            raise DeploymentInvalid("a unit would not know this terminal's CASSANDRA_HOSTS")
        home = machine_files.HOME.path.resolve()
        release = local_nodes.find_cluster(self._nodes).release
        downloads.fetch(machine_files.JARS.inside(home).path, release, console)  # here, where its progress shows
        systemd.install(systemd.describe(Path.cwd(), home, self._nodes), Path.cwd())

    def start_child(self, *options: str) -> None:
        """Run the store in this terminal with these options of `run`, and return when it is ready."""
        self._child = subprocess.Popen(  # noqa: S603 - this program
            [systemd.find_program(), "run", "--nodes", str(self._nodes), "--die-with-parent", *options],
            stdin=subprocess.DEVNULL,
            env=os.environ | {systemd.NO_LINK: "1"},
        )
        self._await_ready()

    def _await_ready(self) -> None:
        settings, deadline_s = load(), time.monotonic() + START_TIMEOUT_S
        log = "See above" if self._child else "`make status` and `make log` say why"
        is_ready = readiness.is_ready if trials.is_here() else presence.is_ready  # a trial has no certificate
        while not (is_ready(settings) or _awaits_data(settings)):
            if outage := presence.find_served_outage(settings):
                raise click.ClickException(f"The store did not start. {outage.detail or outage.message}")
            is_alive = self._child.poll() is None if self._child else systemd.is_active_for(Path.cwd())
            if not is_alive or time.monotonic() > deadline_s:
                raise click.ClickException(f"The store did not start. {log}. Then run the setup again.")
            time.sleep(POLL_S)

    def await_child(self) -> None:
        """If the store runs in this terminal, return when it has ended. Raises Exit if it has failed."""
        if self._child:
            click.echo("The store runs until Ctrl-C. `make run` or `store-manager run` starts it again.")
            with suppress(KeyboardInterrupt):
                if self._child.wait():
                    raise click.exceptions.Exit(1)

    def end_child(self) -> None:
        """Stop the store if it runs in this terminal, and wait until its nodes have stopped."""
        while self._child and self._child.poll() is None:
            with suppress(KeyboardInterrupt):
                self._child.terminate()
                self._child.wait()


@contextmanager
def stopping_in_turn(outcome: str) -> Iterator[None]:
    """Let the block stop the store, if that runs. Raises ClickException with the `outcome` if the shop needs it."""
    if not version_switch.is_store_running():
        yield
        return
    with turns.taking_turn(load()) as turn:
        if turn.need:
            raise click.ClickException(
                f"{outcome} {turn.need} Run the setup again when `make status` says that any machine may fail."
            )
        yield


def _start_at_boot() -> None:
    try:
        systemd.enable()
    except DeploymentInvalid as error:
        click.echo(f"The store will not start with this machine, because {error.message}.")


def _keep_awake() -> None:
    try:
        systemd.install_inhibitor()
    except DeploymentInvalid as error:
        click.echo(f"{systemd.INHIBITOR} was not started, because {error.message}.")


def _awaits_data(settings: Settings) -> bool:
    """Tell whether the store runs on a machine that has joined, and does not have the shop's data yet."""
    membership = member_state.find()
    return bool(
        membership and not membership.has_node and peer_api.accepts(presence.find_host(settings), peer_api.PORT)
    )


def comes_back(settings: Settings, timeout_s: float = START_TIMEOUT_S) -> bool:
    """Wait until the store is ready after a pause, and tell whether it is."""
    started_s = seen_s = time.monotonic()
    while not readiness.is_ready(settings):
        seen_s = time.monotonic() if version_switch.is_store_running() else seen_s
        is_late = time.monotonic() > min(started_s + timeout_s, seen_s + RESTART_TIMEOUT_S)
        if is_late or presence.find_served_outage(settings):
            return False
        time.sleep(POLL_S)
    return True


@contextmanager
def started(nodes: int, *, renews_unit: bool = True) -> Iterator[Store]:
    """Yield the store when it is ready. If it runs in this terminal, the block ends only with the store."""
    store = Store(nodes)
    try:
        store.start(renews_unit=renews_unit)
        if not systemd.is_inhibitor_active():
            click.echo("This machine may fall asleep, and the tills are then offline. Turn off its automatic suspend.")
        yield store
        store.await_child()
    finally:
        store.end_child()
