"""Which data `store-manager sample` loads. `drill_sample.py` loads them."""

from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from store_manager.cli import main
from store_manager.database import connections
from store_manager.services.samples import first_start, full_shop
from store_manager.services.shop import regions
from store_manager.services.system import upgrades
from store_manager.services.upkeep import currency_changes


@pytest.mark.parametrize(("option", "loaded"), [("", "five products"), ("--full", "a shop"), ("--chain", "a chain")])
def test_an_option_chooses_the_sample(monkeypatch, option, loaded):
    monkeypatch.setattr(connections, "connect", Mock())
    monkeypatch.setattr(upgrades, "require_servable", Mock())
    monkeypatch.setattr(currency_changes, "prepare", Mock())
    monkeypatch.setattr(regions, "currency_of", Mock())
    monkeypatch.setattr(regions, "timezone_of", Mock())
    monkeypatch.setattr(first_start, "load", lambda _: ["five products"])
    monkeypatch.setattr(full_shop, "load", lambda *_, is_chain: ["a chain" if is_chain else "a shop"])
    assert CliRunner().invoke(main, f"sample {option}").output == f"{loaded}\n"
