"""What `store-manager import` asks about a file: its encoding, what it is, and which column is which field."""

from __future__ import annotations

import sys
from functools import partial
from shlex import quote
from typing import TYPE_CHECKING, Any

import click

from store_manager.services.spreadsheets.faults import read_labels
from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.layout.columns import SEVERAL
from store_manager.services.spreadsheets.layout.kinds import DELIVERY

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.errors import SpreadsheetUnreadable

NOTHING_IMPORTED = "Nothing is imported. Run the command again with the option of your answer."

_OF_OPTIONS = ("no_such_column", "unused_option", "no_counts", "no_such_location", "location_closed")
"""The refusals that are about the options of the command, which no answer changes."""

_MISSING = {"supplier_missing": ("supplier", "The supplier"), "reference_missing": ("reference", "The order's number")}
"""By reason: the option that is missing, and how to ask for it."""

_say = partial(click.echo, err=True)
_prompt: Callable[..., Any] = partial(click.prompt, err=True)


def has_terminal() -> bool:
    """Tell whether a person sees the questions and can answer them."""
    return sys.stdin.isatty() and sys.stderr.isatty()


def ask(error: SpreadsheetUnreadable, options: dict[str, Any], *, may_ask: bool) -> None:
    """Let the user answer a refusal, and add the answer to the options. Raises `ClickException` if nobody answers.

    When the user confirms the kind and the columns, the option `is_confirmed` is set.
    """
    details: dict[str, Any] = error.details
    can_edit = may_ask and has_terminal() and details["reason"] not in _OF_OPTIONS and _is_about_columns(details)
    if not (can_edit or (may_ask and details.get("choices"))):
        raise refusal_error(error)
    _say("\n".join([error.message, *_list_choices(details)]))
    try:
        if not (_choose_answer(details, options, can_edit=can_edit) or _ask_for_option(details, options)):
            _edit(details, options)
        if options["kind"] == DELIVERY and not (options["reference"] or options["goods"]):
            options["reference"] = _prompt("The number of the delivery")
    except click.Abort:
        raise click.ClickException(f"{NOTHING_IMPORTED}\n{_describe_options(details)}") from error


def refusal_error(error: SpreadsheetUnreadable) -> click.ClickException:
    """Return the error for a refused file, with the options that would get it read."""
    choices = _list_choices(error.details)
    lines = [error.message, *choices, *([NOTHING_IMPORTED] if choices else []), _describe_options(error.details)]
    return click.ClickException("\n".join(lines))


def _list_choices(details: dict[str, Any]) -> list[str]:
    choices = enumerate(details.get("choices", []), 1)
    return [f"  {number}. {one['label']} ({_options_of(one, details)})" for number, one in choices]


def _is_about_columns(details: dict[str, Any]) -> bool:
    return not any("goods" in one or "encoding" in one for one in details.get("choices", ()))


def _describe_options(details: dict[str, Any]) -> str:
    if not _is_about_columns(details):
        return ""
    lines = [f"Columns: {', '.join(map(_name_of, details['columns']))}"]
    lines.append(f"Say what the file is with --as: {', '.join(details['kinds'])}.")
    lines.append("Assign a column with --column HEADER=FIELD, or leave it out with --column HEADER=")
    if details["kind"]:
        lines.append(f"The fields of {details['kind']}: {', '.join(details['fields'])}.")
    return "\n".join(lines)


def _choose_answer(details: dict[str, Any], options: dict[str, Any], *, can_edit: bool) -> bool:
    """Ask a question that has choices. Return whether the user took one of them."""
    if not (choices := details.get("choices")):
        return False
    if can_edit:
        _say(f"  {len(choices) + 1}. Something else: choose the kind and the columns")
    labels = [one["label"] for one in choices] + ["Something else"] * can_edit
    number = int(_pick("Your answer", {str(number): label for number, label in enumerate(labels, 1)}, start=1))
    for chosen in choices[number - 1 : number]:
        options["kind"] = chosen["kind"] or options["kind"]
        options["named"] |= chosen["columns"]
        options["goods"] = chosen.get("goods", options["goods"])
        options["encoding"] = chosen.get("encoding", options["encoding"])
    return bool(number <= len(choices))


def _ask_for_option(details: dict[str, Any], options: dict[str, Any]) -> bool:
    if details["reason"] not in _MISSING:
        return False
    name, question = _MISSING[details["reason"]]
    options[name] = _prompt(f"{question}, or Enter to assign a column", default="", show_default=False).strip() or None
    options["is_confirmed"] &= bool(options[name])
    return bool(options[name])


def _edit(details: dict[str, Any], options: dict[str, Any]) -> None:
    """Show how a file is read, and take one correction, the missing decisions, or the confirmation."""
    columns = {one["letter"]: one for one in details["columns"]}
    _show_layout(details)
    answer = _ask_what_to_change(details, list(columns)) if details["kind"] else "KIND"
    undecided = [one for one in columns.values() if one["needs_decision"]]
    if answer == "KIND":
        labels = {one: _label(f"kind_{one}") for one in details["kinds"]}
        _list(labels, start=1)
        options["kind"] = _pick("What is in the file?", labels, start=1)
    elif answer or undecided:
        options["kind"] = details["kind"]  # its fields are offered, so an answer must not change it
        labels = {"": _label("not_read")} | {field: _label(f"field_{field}") for field in details["fields"]}
        _list(labels, start=0)
        for column in [columns[answer]] if answer else undecided:
            question = f"What is {_name_of(column)} ({' | '.join(column['samples'])})?"
            _assign(options, column, _pick(question, labels, start=0))
    else:
        options["kind"], options["is_confirmed"] = details["kind"], True


def _ask_what_to_change(details: dict[str, Any], letters: list[str]) -> str:
    """Return a column's letter, `KIND`, or an empty text to go on."""
    can_go_on = details["reason"] == "unconfirmed"
    question = "Type a column's letter to change its field, or “kind”"
    question += ". If all is right, press Enter" if can_go_on else ". Ctrl-C ends the command"
    while True:
        answer: str = _prompt(question, default="" if can_go_on else None, show_default=False).strip().upper()
        if answer in ("KIND", *letters):
            return answer
        if can_go_on and answer in ("", "Y", "YES"):
            return ""
        _say(f"Say what to change: the columns have the letters {letters[0]} to {letters[-1]}.")


def _show_layout(details: dict[str, Any]) -> None:
    if details["kind"]:
        _say(f"Kind: {_label('kind_' + details['kind'])}")
    width = max(len(_name_of(one)) for one in details["columns"])
    for one in details["columns"]:
        unread = "?" if one["needs_decision"] else _label("not_read")
        field = _label(f"field_{one['read_as']}") if one["read_as"] in details["fields"] else unread
        _say(f"  {_name_of(one):{width}}  {f'-> {field:24}  ' if details['kind'] else ''}{' | '.join(one['samples'])}")


def _assign(options: dict[str, Any], column: dict[str, Any], field: str) -> None:
    """Give a column a field, and take that field from the column that had it."""
    kept = {key: one for key, one in options["named"].items() if one != field or field in ("", "on_hand", *SEVERAL)}
    options["named"] = kept | {f"@{column['letter']}": field}


def choose(labels: dict[str, str]) -> str:
    """List some answers, and return the key of the one that the user takes."""
    _say("\n".join(f"  {number}. {label}" for number, label in enumerate(labels.values(), 1)))
    return _pick("Your answer", labels, start=1)


def _pick(question: str, labels: dict[str, str], *, start: int) -> str:
    """Return the key that the user names: by its number in the list, by its label, or by itself."""
    keys = {fold_name(key): key for key in labels if key} | {fold_name(label): key for key, label in labels.items()}
    keys |= {str(number): key for number, key in enumerate(labels, start)}
    while (answer := fold_name(_prompt(question))) not in keys:
        _say(f"Type a number or a name from the list, {start} to {start + len(labels) - 1}.")
    return keys[answer]


def _list(labels: dict[str, str], *, start: int) -> None:
    items = [f"{number:3}. {label:33}" for number, label in enumerate(labels.values(), start)]
    for first in range(0, len(items), 2):
        _say("".join(items[first : first + 2]).rstrip())


def _name_of(column: dict[str, Any]) -> str:
    return f"{column['letter']} “{column['header']}”"


def _label(key: str) -> str:
    """Return what the back office calls a kind or a field."""
    return read_labels("en")[key]


def _options_of(choice: dict[str, Any], details: dict[str, Any]) -> str:
    """Return the options that give an answer. A column goes by its header, unless another column has the same."""
    if "encoding" in choice:
        return f"--encoding {choice['encoding']}"
    headers = {f"@{one['letter']}": one["header"] for one in details["columns"]}
    words = ["--as", choice["kind"]] if choice["kind"] else []
    words += ["--goods", choice["goods"]] if "goods" in choice else []
    for letter, field in choice["columns"].items():
        is_unique = headers[letter] and list(headers.values()).count(headers[letter]) == 1
        words += ["--column", quote(f"{headers[letter] if is_unique else letter}={field}")]
    return " ".join(words)
