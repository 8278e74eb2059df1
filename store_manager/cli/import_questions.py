"""What `store-manager import` asks about a file that can be read in several ways."""

from __future__ import annotations

from shlex import quote
from typing import TYPE_CHECKING, Any

import click

from store_manager.spreadsheets.layout.kinds import DELIVERY

if TYPE_CHECKING:
    from store_manager.errors import SpreadsheetUnreadable


def ask(error: SpreadsheetUnreadable, options: dict[str, Any], *, may_ask: bool) -> None:
    """Let the user choose an answer, and add it to the options. Raises `ClickException` if nobody answers."""
    details: dict[str, Any] = error.details
    choices = details.get("choices", [])
    if not choices:
        raise click.ClickException(f"{error.message} Use --column HEADER=FIELD.") from error
    listed = [f"  {number}. {one['label']} ({_options_of(one, details)})" for number, one in enumerate(choices, 1)]
    question = "\n".join([error.message, *listed])
    advice = "Nothing is imported. Run the command again with the option of your answer."
    if not may_ask:
        raise click.ClickException(f"{question}\n{advice}") from error
    click.echo(question, err=True)
    try:
        chosen = choices[click.prompt("Your answer", type=click.IntRange(1, len(choices)), err=True) - 1]
        if chosen["kind"] == DELIVERY and not options["reference"]:
            options["reference"] = click.prompt("The number of the delivery", err=True)
    except click.Abort:
        raise click.ClickException(advice) from error
    options["kind"] = chosen["kind"] or options["kind"]
    options["named"] |= chosen["columns"]


def _options_of(choice: dict[str, Any], details: dict[str, Any]) -> str:
    """Return the options that give an answer. A column goes by its header, unless another column has the same."""
    headers = {f"@{one['letter']}": one["header"] for one in details["columns"]}
    words = ["--as", choice["kind"]] if choice["kind"] else []
    for letter, field in choice["columns"].items():
        is_unique = list(headers.values()).count(headers[letter]) == 1
        words += ["--column", quote(f"{headers[letter] if is_unique else letter}={field}")]
    return " ".join(words)
