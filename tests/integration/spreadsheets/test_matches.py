"""A supplier's documents: the command asks once, and the API shows and changes what it remembers."""

from decimal import Decimal

import pytest

from store_manager.app import create_app
from store_manager.cli.spreadsheets import import_questions
from store_manager.services.catalogue import products
from store_manager.services.stock import balances
from tests.support.shop import shops
from tests.support.shop.purchasing import held

pytestmark = pytest.mark.usefixtures("database")


def on_hand(*goods):
    return [balances.get(one.product_id).on_hand for one in goods]


def test_a_code_that_is_another_product_s_sku_books_nothing_until_it_is_answered_once(command, settings, database):
    teapot, supplier = shops.new_product(1, name="Teapot"), shops.new_key()
    cola = shops.new_product(1, name="Cola", price=Decimal(5))
    note = f"Item no,Name,Delivered,Line total¶{teapot.sku},Cola crate,2,24.00¶P,Pallet,1,9.00¶Total,,,33.00"

    def book(*answers, status=0):
        options = ("--yes", "--supplier", supplier, "--reference", shops.new_key())
        return command("import", *options, *answers, content=note, status=status)

    assert f"{teapot.sku} (Teapot)" in book(status=1)
    assert on_hand(teapot, cola) == [1, 1]
    said = book("--match", f"2={cola.sku}", "--case-size", "2=24", "--leave-out", "3")
    assert f"-> {cola.sku} “Cola”, 48 units, in cases of 24, 24.00" in said
    assert "Sum: 24.00 CAD; the rows that are left out add up to 9.00" in said
    book()
    assert on_hand(teapot, cola) == [1, 97]

    client, query = create_app(settings, database).test_client(), {"supplier": supplier.upper()}
    matches = client.get("/supplier-matches", query_string=query).json["matches"]
    assert {one["code"]: (one["product"] or {}).get("sku") for one in matches} == {teapot.sku: cola.sku, "P": None}
    body = query | {"code": teapot.sku, "product_id": str(cola.product_id), "case_size": 6}
    assert client.put("/supplier-matches", json=body).status_code == 204
    book()
    assert on_hand(teapot, cola) == [1, 109]
    assert client.delete("/supplier-matches", query_string=query | {"code": "p"}).status_code == 204
    assert "no product “P”" in book(status=1)


def test_the_stored_code_and_case_size_of_a_supplier_find_and_value_the_goods(command):
    cola, code = shops.new_product(0), shops.new_key()
    products.change(cola.product_id, {"supplier_sku": code, "pack_size": 24}, None)
    note = f"Supplier SKU,Delivered,Unit,Unit cost¶{code},2,case,12.00"
    command("import", "--yes", "--reference", code, content=note)
    assert held(cola.product_id) == (48, "24.00")


def test_on_a_terminal_people_match_create_and_leave_out(run, monkeypatch, tmp_path):
    monkeypatch.setattr(import_questions, "has_terminal", lambda: True)
    mug, word = shops.new_product(1), shops.new_key()
    (tmp_path / "note.csv").write_text(f"Name,Delivered,{word}\nBecher {word},2\nKanne {word},3\nPalette,1\n")
    answers = ["", word, word, mug.sku, "+", "", word, "12,50", "-", "y"]
    done = run("import", "note.csv", input="\n".join(answers) + "\n")
    assert done.exit_code == 0, done.output
    pot = shops.find_product(word)
    assert (pot.name, pot.price, on_hand(mug, pot)) == (f"Kanne {word}", Decimal("12.50"), [3, 3])
    assert run("import", "note.csv", "--yes", "--supplier", word, "--reference", f"{word}2").exit_code == 0
    assert on_hand(mug, pot) == [5, 6]
