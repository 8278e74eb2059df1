"""Each option of the command line has a test of its effect, which `command_options.txt` names."""

import re
from pathlib import Path

import click

from store_manager.cli import main

TESTS = Path(__file__).parents[1]
LINES = Path(__file__).with_name("command_options.txt").read_text(encoding="utf-8").splitlines()
LISTED = [line.split(" -> ") for line in LINES if line and not line.startswith("#")]


def list_options(command, *words):
    """Yield each option of a command and of those below it, such as `schema sync --allow`."""
    for option in command.params:
        if isinstance(option, click.Option):
            yield " ".join([*words, (option.secondary_opts or option.opts)[0]])
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            yield from list_options(command.get_command(context, name), *words, name)


def test_each_option_is_listed_and_no_other():
    options, listed = set(list_options(main)), {option for option, _ in LISTED}
    assert options - listed == set(), "test the effect of these options, and name the tests in command_options.txt"
    assert listed - options == set(), "remove these options from command_options.txt"


def test_each_named_test_exists_in_a_file_that_gives_the_option():
    for option, test in LISTED:
        file, name = test.split("::")
        source = (TESTS / file).read_text(encoding="utf-8")
        assert f"\ndef {name}(" in source, f"{option}: there is no {test}"
        assert re.search(rf"{option.split()[-1]}(?![\w-])", source), f"{option}: {file} never gives it"
