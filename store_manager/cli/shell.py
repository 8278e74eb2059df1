"""`store-manager shell`: Python with the Models imported and connected."""

from __future__ import annotations

import code
import sys
import traceback
from contextlib import closing, suppress
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import Any
from uuid import UUID, uuid4

import click

from store_manager import logs
from store_manager.database import connections
from store_manager.models import MODELS, Order
from store_manager.settings import load

BANNER = """Connected to the keyspace {keyspace}. The Models are imported, and `MODELS` lists them.
Try Product.objects.limit(5)[:], or the same with Stock or Order. An Order has one row for each of its lines.
Ctrl-D ends the shell."""


@click.command()
def shell() -> None:
    """Open Python with the Models imported and connected, or run a script from standard input.

    `settings`, `database`, `Decimal`, `UUID`, `uuid4`, `date`, `datetime` and `timedelta` are defined too. A script
    stops at its first error, with status 1. Example: echo 'print(Product.objects.count())' | store-manager shell
    """
    logs.configure("WARNING", "console")
    settings = load()
    imported: list[Any] = [*MODELS, Decimal, UUID, uuid4, date, datetime, timedelta]
    with closing(connections.connect(settings)) as database:
        names = {one.__name__: one for one in imported}
        names["Order"] = Order
        names |= {"__name__": "__main__", "MODELS": MODELS, "settings": settings, "database": database}
        if sys.stdin.isatty():
            _complete_with_tab(names)
            code.interact(BANNER.format(keyspace=database.keyspace), local=names, exitmsg="")
        else:
            _run_script(sys.stdin.buffer.read(), names)


def _complete_with_tab(names: dict[str, Any]) -> None:
    with suppress(ImportError):  # some builds of Python have no readline
        import readline  # noqa: PLC0415
        import rlcompleter  # noqa: PLC0415

        readline.set_completer(rlcompleter.Completer(names).complete)
        readline.parse_and_bind("bind ^I rl_complete" if "libedit" in (readline.__doc__ or "") else "tab: complete")


def _run_script(source: bytes, names: dict[str, Any]) -> None:
    try:
        exec(compile(source, "<stdin>", "exec", dont_inherit=True), names)  # noqa: S102 - the operator's own script
    except Exception as error:  # noqa: BLE001 - shown as Python shows it, without the frames of this command
        traceback.print_exception(type(error), error, error.__traceback__ and error.__traceback__.tb_next)
        sys.exit(1)
