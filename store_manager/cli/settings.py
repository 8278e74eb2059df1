"""`store-manager settings`: prints the values in force, or the reference of all settings."""

from __future__ import annotations

import click

from store_manager.settings import SETTINGS, load, to_environment
from store_manager.settings.reference import describe_as_env, describe_as_markdown


@click.command()
@click.option("--markdown", "form", flag_value="markdown", help="Print the reference of all settings as Markdown.")
@click.option("--env", "form", flag_value="env", help="Print a .env file with all defaults.")
def settings(form: str | None) -> None:
    """Print the effective value of every setting; secrets are hidden."""
    writers = {"markdown": describe_as_markdown, "env": describe_as_env, None: _describe_values}
    click.echo(writers[form](), nl=False)


def _describe_values() -> str:
    values = to_environment(load())
    for one in SETTINGS:
        if one.secret and values[one.name]:
            values[one.name] = "***"
    return "".join(f"{name}={value}\n" for name, value in values.items())
