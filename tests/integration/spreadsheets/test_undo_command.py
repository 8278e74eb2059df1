"""`store-manager undo`: one action by its id, after a preview."""

from decimal import Decimal

import pytest

from store_manager.cli.spreadsheets import undo_command
from store_manager.services.catalogue import products
from store_manager.services.stock import balances
from tests.support.shop import shops

pytestmark = pytest.mark.usefixtures("database")


def id_in(said):
    return said.partition("To undo it: store-manager undo ")[2].split()[0]


def test_an_undo_shows_what_it_will_change_and_asks(command, run):
    mug = shops.new_product(5, name="Mug")
    action_id = id_in(command("import", "--yes", "--reference", shops.new_key(), content=f"SKU,Received¶{mug.sku},30"))

    assert f"{mug.sku} Mug: quantity 35 -> 5\nWould be 1 row undone, 0 refused" in command(
        "undo", action_id, "--preview"
    )
    assert run("undo", action_id, input="n\n").exit_code == 1
    assert balances.get(mug.product_id).on_hand == 35

    assert command("undo", action_id, "--yes").endswith("Done: 1 row undone, 0 refused\n")
    assert balances.get(mug.product_id).on_hand == 5


def test_the_list_has_one_row_for_each_import_under_a_reference(command):
    reference = f"Spring {shops.new_key()}"
    many = [f"{reference[7:]}-{number}" for number in range(101)]
    content = "¶".join(["SKU,Name,Price", *(f"{sku},Mug,5" for sku in many)])
    large = id_in(command("import", "--yes", "--reference", reference, content=content))
    single = shops.new_key()
    small = id_in(command("import", "--yes", "--reference", reference, content=f"SKU,Name,Price¶{single},Cup,4"))
    command("import", "--yes", content=f"SKU,Price¶{shops.new_product().sku},4")

    assert "Done: 101 rows undone" in command("undo", large, "--yes")
    assert [shops.is_sold(sku) for sku in (many[0], many[100], single)] == [False, False, True]
    *listed, _ = command("undo", "--search", reference.upper()).splitlines()
    assert [(row.split()[0], row.endswith("(undone)")) for row in listed] == [(small, False), (large, True)]


@pytest.mark.parametrize(("options", "shown"), [((), 1), (("--all",), 2)])
def test_all_shows_every_row_that_an_undo_refuses(command, monkeypatch, options, shown):
    monkeypatch.setattr(undo_command, "SHOWN", 1)
    mugs = shops.new_product(), shops.new_product()
    action_id = id_in(command("import", "--yes", content="¶".join(["SKU,Price", *(f"{mug.sku},8" for mug in mugs)])))
    for mug in mugs:
        products.change(mug.product_id, {"price": Decimal(9)}, None)
    said = command("undo", action_id, "--yes", *options, status=1)
    assert (sum(mug.sku in said for mug in mugs), said.splitlines()[-1]) == (shown, "Done: 0 rows undone, 2 refused")


@pytest.mark.parametrize("words", [("--yes",), ("Spring",), ("00000000-0000-0000-0000-000000000001", "--search", "a")])
def test_a_text_undoes_nothing(command, words):
    assert "Usage:" in command("undo", *words, status=2)
