"""`store-manager restart`: stops the store, starts it again, and waits until it sells or has failed."""

from __future__ import annotations

import time
from contextlib import nullcontext
from typing import TYPE_CHECKING

import click

from store_manager.hosting.care import faults, installations, phases, upgrade_guard
from store_manager.hosting.care.phases import Phase
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.run import turns
from store_manager.hosting.setup import launcher
from store_manager.hosting.system import systemd, version_switch
from store_manager.services.system import alarms
from store_manager.settings import trials
from store_manager.utils.progress import showing_steps

if TYPE_CHECKING:
    from store_manager.hosting.care.installations import Installation
    from store_manager.settings import Settings

POLL_S = 1.0


def restart(installation: Installation, *, force: bool) -> bool:
    """Restart the store, or start a stopped one, and tell whether it has come back. Raises ClickException."""
    settings = _require_restartable(installation)
    is_running = version_switch.is_store_running()
    # A store in a terminal has the ports, even if the folder has a unit too.
    uses_unit = installation.has_unit and (systemd.read_state().activity == "active" or not is_running)
    if not (uses_unit or is_running):
        raise click.ClickException("The store is stopped, and has no systemd unit. Start it with `make run`.")
    with turns.taking_turn(settings) if is_running else nullcontext(turns.Turn()) as turn:
        need = turn.need
        if need and not force:
            raise click.ClickException(
                f"{need} Restart this machine when `make status` says that any one may fail. If it can't wait, run "
                "`make restart ARGS=--force`."
            )
        if is_running and not trials.is_here():
            meanwhile = "The other machines sell" if member_state.is_shared() and not need else "The tills sell offline"
            click.echo(f"The store restarts. {meanwhile} meanwhile.")
        if uses_unit:
            systemd.restart()
        else:
            _restart_in_terminal()
        with showing_steps("Waiting until the store sells"):
            return _await_outcome(installation, settings) in (Phase.SELLING, Phase.AWAITING_DATA)


def _require_restartable(installation: Installation) -> Settings:
    if not installation.exists:
        raise click.ClickException(installations.describe_absence())
    upgrade_guard.require_no_upgrade()
    start_faults = faults.list_start_faults(installation)
    if start_faults or installation.settings is None:
        raise click.ClickException(" ".join(["Nothing was changed, because the store would not start.", *start_faults]))
    return installation.settings


def _restart_in_terminal() -> None:
    """Ask the store for a pause, after which it starts again where it ran. Return when it has begun to."""
    by_hand = "Stop the store in its terminal, then run `make run`."
    try:
        with version_switch.working_alone(), version_switch.locking(version_switch.PAUSE):
            if not version_switch.await_pause():
                raise click.ClickException(f"The store did not stop. {by_hand}")
    except OSError as error:
        raise click.ClickException(f"The store can't be asked to restart ({error.strerror}). {by_hand}") from error
    deadline_s = time.monotonic() + launcher.RESTART_TIMEOUT_S
    while not version_switch.is_store_running() and time.monotonic() < deadline_s:
        time.sleep(version_switch.POLL_S)


def _await_outcome(installation: Installation, settings: Settings) -> Phase:
    deadline_s = time.monotonic() + launcher.START_TIMEOUT_S
    while True:
        time.sleep(POLL_S)
        phase = phases.observe(installation).phase
        has_outage = phase is Phase.WITHOUT_DATABASE and alarms.find_outage(settings)
        is_settled = phase in (Phase.SELLING, Phase.AWAITING_DATA, Phase.FAILING, Phase.STOPPED)
        if is_settled or has_outage or time.monotonic() > deadline_s:
            return phase
