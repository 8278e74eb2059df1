"""Files that are imported and exported on the real database: looked at first, done once, taken back as a whole."""

from __future__ import annotations

import csv
import io
import json
from decimal import Decimal
from pathlib import Path
from typing import Any
from unittest.mock import DEFAULT, patch
from uuid import uuid4

import click
import pytest
from openpyxl import Workbook

from store_manager.app import create_app
from store_manager.cli.spreadsheets import import_command
from store_manager.dao import batches as batch_rows
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.services.batches import runs
from store_manager.services.catalogue import products
from store_manager.services.customers import users
from store_manager.services.spreadsheets import imports
from store_manager.services.stock import balances
from tests.support.shop import shops
from tests.support.shop.shops import find_product, is_sold

pytestmark = pytest.mark.usefixtures("database")


def test_a_file_is_looked_at_first_done_once_and_taken_back(run: Any, undo: Any, tmp_path: Path) -> None:
    known, new, wrong = shops.new_product(name="Souris"), shops.new_key(), shops.new_key()
    file = tmp_path / "Printemps.csv"
    file.write_text(f"Réf;Nom;Prix\n{known.sku};Rat;31,99\n{new};Lampe;1 234,50 $\n{wrong};Tasse;5 €\n", "utf-8")
    looked = run("import", str(file), input="n\n")
    assert f"row 2 {known.sku}: name Souris -> Rat, price 29.99 -> 31.99" in looked.stdout
    assert f"row 3 {new}: new, Lampe, 1234.50" in looked.stdout
    assert "C4: “5 €” is not in" in looked.stdout
    assert (looked.exit_code, is_sold(new), find_product(known.sku).name) == (1, False, "Souris")

    for said in ("To undo it: store-manager undo ", "2 unchanged"):
        done = run("import", str(file), "--yes")
        assert said in done.stdout
        assert (done.exit_code, find_product(new).price, find_product(known.sku).name) == (
            1,
            Decimal("1234.50"),
            "Rat",
        ), done.output
    undo()
    assert (is_sold(new), find_product(known.sku).name) == (False, "Souris")
    assert run("import", str(file), "--yes").exit_code == 1
    assert (is_sold(new), find_product(known.sku).name) == (True, "Rat")


def test_an_import_refuses_the_rows_whose_values_a_colleague_has_changed_since_its_preview(run, monkeypatch):
    dearer, same, repriced, retired = (shops.new_product(5) for _ in range(4))

    def confirm(_question, **_options):
        products.change(dearer.product_id, {"category": "mice"}, None)
        for one in (same, repriced):
            products.change(one.product_id, {"price": Decimal("11.11")}, None)
        products.retire(retired.product_id, None)

    prices = {dearer.sku: "31.99", same.sku: "29.99", repriced.sku: "35.00", retired.sku: "12.00"}
    Path("file.csv").write_text("\n".join(["sku,name,price", *(f"{sku},Mouse,{to}" for sku, to in prices.items())]))
    monkeypatch.setattr(click, "confirm", confirm)
    done = run("import", "file.csv")
    assert f"3 {same.sku}: Somebody has changed price since the preview" in done.stdout
    assert (done.exit_code, "Done: 1 changed, 3 refused" in done.stdout, is_sold(retired.sku)) == (1, True, False)
    assert [str(find_product(one.sku).price) for one in (dearer, same, repriced)] == ["31.99", "11.11", "11.11"]
    assert "Done: 1 unchanged, 3 changed" in run("import", "file.csv", "--yes").stdout


def test_an_import_goes_on_after_the_write_of_its_record_has_timed_out(run, tmp_path):
    sku, file = shops.new_key(), tmp_path / "lamps.csv"
    file.write_text(f"sku,name,price\n{sku},Lamp,5\n")
    with patch.object(batch_rows, "insert", wraps=batch_rows.insert, side_effect=[OutcomeUnknown("planted"), DEFAULT]):
        assert (run("import", str(file), "--yes").exit_code, is_sold(sku)) == (0, True)


def test_a_preview_names_an_open_price_and_shows_no_zero(run, tmp_path):
    sku, file = shops.new_key(), tmp_path / "repairs.csv"
    file.write_text(f"sku,name,price\n{sku},Repair,variable\n")
    assert f"row 2 {sku}: new, Repair, open price" in run("import", str(file), "--preview").stdout


def test_a_delivery_is_booked_once_even_if_its_file_is_corrected(run: Any, undo: Any, tmp_path: Path) -> None:
    mouse, lamp, reference = shops.new_product(5), shops.new_product(), shops.new_key()
    file = tmp_path / "delivery.csv"
    verb = ("import", str(file), "--as", "delivery", "--reference", reference, "--yes")
    file.write_text(f"sku;qty\n{mouse.sku};30\n{lamp.sku};2x\n")
    assert "Correct these cells first" in run(*verb).stderr
    file.write_text(f"sku;qty\n{mouse.sku};30\n{lamp.sku};2\n")
    for _ in range(2):
        assert run(*verb).exit_code == 0
    assert [balances.get(one.product_id).on_hand for one in (mouse, lamp)] == [35, 2]
    file.write_text(f"sku;qty\n{mouse.sku};30\n{lamp.sku};3\n")
    assert "Another delivery was booked" in run(*verb).stderr
    undo()
    assert run(*verb).exit_code == 0
    assert [balances.get(one.product_id).on_hand for one in (mouse, lamp)] == [35, 3]


def test_a_delivery_that_comes_again_without_its_supplier_asks_for_the_supplier(run: Any, tmp_path: Path) -> None:
    mouse, lamp, file = shops.new_product(5), shops.new_product(), tmp_path / "delivery.csv"
    file.write_text(f"sku;supplier sku;qty\n{mouse.sku};;30\n;{shops.new_key()};2\n")
    verb = ("import", str(file), "--as", "delivery", "--reference", shops.new_key(), "--yes")
    supplier = ("--supplier", shops.new_key())
    assert run(*verb, *supplier, "--match", f"3={lamp.sku}").exit_code == 0
    assert "name the same supplier" in run(*verb).stderr
    assert run(*verb, *supplier).exit_code == 0
    assert balances.get(mouse.product_id).on_hand == 35


def test_an_interrupted_import_goes_on(run: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(imports, "MAX_LINES", 2)
    monkeypatch.setattr("store_manager.services.spreadsheets.sending.PATIENCE_S", 0)
    skus, calls, first = [shops.new_key() for _ in range(5)], [], runs.run

    def fail_at_the_second_piece(*given: Any, **options: Any) -> Any:
        calls.append(options["preview"])
        if not options["preview"] and calls.count(False) == 2:
            raise DatabaseUnavailable("The database is away.")
        return first(*given, **options)

    file = tmp_path / "new.csv"
    file.write_text("\n".join(["sku;name;price", *(f"{sku};Cup;5" for sku in skus)]))
    monkeypatch.setattr(runs, "run", fail_at_the_second_piece)
    stopped = run("import", str(file), "--yes")
    assert "The database is away. 2 rows done. Run the same command again" in stopped.stderr
    assert [is_sold(sku) for sku in skus] == [True, True, False, False, False]
    done = run("import", str(file), "--yes")
    assert (done.exit_code, all(is_sold(sku) for sku in skus)) == (0, True), done.output
    assert len({find_product(sku).product_id for sku in skus}) == 5


@pytest.mark.parametrize("form", ["csv", "xlsx"])
def test_what_is_exported_is_imported_without_a_change(run: Any, tmp_path: Path, form: str) -> None:
    odd = shops.new_product(
        7, name="=1+1", category="'t Hooft", description="a\r\nb", barcode=str(shops.new_key().__hash__() % 10**13)
    )
    buyer = shops.new_user(name="-7", phone="+1 514 555-0199")
    for what in ("products", "stock", "prices", "customers"):
        file = tmp_path / f"{what}.{form}"
        written = run("export", what, str(file))
        assert written.exit_code == 0, written.output
        read = run("import", str(file), "--preview")
        # What would change or be refused is named. Other tests have left products that nobody could enter today.
        assert " unchanged" in read.stdout.rpartition("Would be")[2], read.output
        assert odd.sku not in read.output
        assert buyer.email not in read.output
    assert odd.sku in run("export", "products").stdout


def test_a_file_that_can_t_be_read_is_refused_in_one_sentence(run: Any, tmp_path: Path) -> None:
    file = tmp_path / "x.csv"
    file.write_text("sku;qty\nA;1\n")
    refusal = run("import", str(file)).stderr
    assert all(text in refusal for text in ("Say what the file is.", "(--as stock)", "(--as delivery)"))
    refusal = run("import", str(file), "--as", "delivery").stderr
    assert all(text in refusal for text in ("Give the delivery a reference", "--reference"))
    assert "HEADER=FIELD" in run("import", str(file), "--column", "Article=nothing").stderr
    assert run("import").exit_code == 2


def bring(run, content, *options):
    Path("file.csv").write_text(content.replace("¶", "\n"))
    return run("import", "file.csv", "--yes", *options)


def test_an_earlier_price_list_is_compared_with_the_store_again(run):
    sku = shops.new_product().sku
    for price in (12, 8, 12):
        done = bring(run, f"SKU,Price¶{sku},{price}")
        assert (done.exit_code, find_product(sku).price) == (0, price)
    assert "B “Price” -> price" in done.stdout


def test_missing_prices_and_shared_codes_come_in_once_and_are_undone(run, undo):
    known, unpriced, shared = shops.new_product(name="Pan"), shops.new_key(), shops.new_key()
    rows = [f"{known.sku},Pan,", f"{unpriced},Sal,", f"{shared},Mel,2", f"{shared},Ajo,3"]
    for said, order in (("Done: 1 unchanged, 3 new", rows), ("4 unchanged", rows[::-1])):
        done = bring(run, "¶".join(["Codigo,Nombre,Precio", *order]))
        assert (done.exit_code, said in done.stdout) == (0, True), done.output
    assert (find_product(known.sku).price, find_product(known.sku).open_price, find_product(unpriced).open_price) == (
        known.price,
        False,
        True,
    )

    bring(run, f"SKU,Price¶{unpriced},4")
    assert (find_product(unpriced).price, find_product(unpriced).open_price) == (4, False)
    undo()
    assert find_product(unpriced).open_price
    assert "3 rows undone" in undo(ago=1)
    assert not is_sold(unpriced)


def test_a_file_without_anything_to_import_is_no_success(run):
    done = bring(run, "SKU,Stock¶A1,")
    assert (done.exit_code, "1 row skipped" in done.stdout) == (1, True)


def test_all_shows_more_wrong_cells_than_the_file_has_rows(run, monkeypatch):
    monkeypatch.setattr(import_command, "SHOWN", 1)
    content = "SKU,Name,Price,Minimum¶A1,#REF!,x,y"
    assert ["D2: " in bring(run, content, *option).stdout for option in ((), ("--all",))] == [False, True]


def test_a_catalogue_replaces_a_count_only_on_request(run):
    sku = shops.new_key()
    steps = [(12, [], 12), (7, [], 12), (7, ["--replace-stock"], 7), (9, ["--counted-at", "2020-01-01 18:00"], 7)]
    for given, options, units in steps:
        done = bring(run, f"SKU,Name,Price,In stock¶{sku},Mug,9.50,{given}", *options)
        assert balances.get(find_product(sku).product_id).on_hand == units
    assert "counted later" in done.stdout


def test_a_count_keeps_what_leaves_before_its_confirmation_and_is_recorded_once(run, monkeypatch, tmp_path):
    mug, file = shops.new_product(50), tmp_path / "count.csv"
    file.write_text(f"SKU,Counted\n{mug.sku},80")
    loss = {"sku": mug.sku, "delta": -2, "reason": "DAMAGED"}
    monkeypatch.setattr(click, "confirm", lambda *_, **__: runs.run("adjustments", [loss]))
    for said, units in (("Would be 1 changed", 78), ("There are no new rows.", 76)):
        done = run("import", str(file))
        assert (done.exit_code, said in done.stdout, balances.get(mug.product_id).on_hand) == (0, True, units)


def test_a_header_that_is_padded_to_the_width_of_its_column_is_read(run):
    sku = f"X{shops.new_key()}"
    bring(run, f"SKU,Name,Price,{'Description':500}¶{sku},Mug,1,Holds tea")
    assert find_product(sku).description == "Holds tea"


def test_refused_rows_come_back_as_a_file_that_keeps_the_assigned_columns(run):
    header, good, wrong, nameless = (f"X{shops.new_key()}" for _ in range(4))
    content = f"{header},Name,Price¶{good},Mug,1¶{wrong},=Cup,ask¶{nameless},,3"
    bring(run, content, "--column", "@A=sku", "--refused", "refused.csv")
    refused = Path("refused.csv").read_text()
    assert good not in refused
    assert f"{wrong},'=Cup,ask,C3: " in refused
    assert bring(run, refused.replace(",ask,", ",2,").replace(",,3", ",Pot,3")).exit_code == 0
    assert [find_product(sku).name for sku in (good, wrong, nameless)] == ["Mug", "=Cup", "Pot"]


def test_the_api_lists_unknown_columns_and_remembers_their_fields_on_request(settings, database):
    client, header = create_app(settings, database).test_client(), shops.new_key()

    def send(**query):
        return client.post("/spreadsheets", data=f"{header},Wieviel\nno such,5\nTotal,5", query_string=query)

    columns = json.dumps({header: "sku", "@B": "price"})
    assert send(columns=columns).json["skipped"] == [{"row": 3, "reason": "total", "message": "a total"}]
    assert [one["header"] for one in send().json["columns"]] == [header, "Wieviel"]
    assert [send(**query).status_code for query in ({}, {"columns": "[1]"}, {"remember": "true"})] == [422, 400, 400]
    send(columns=columns, remember="true")
    assert "no such,5,There is no product" in send(corrections="true").json["corrections"]


def test_a_catalogue_arrives_in_one_pass_survives_its_export_and_is_undone(run, settings, database, undo):
    key = shops.new_key()
    content = (
        "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Variant Inventory Qty,Cost per item,"
        f"Unit,Barcode,Sale price,Sale end¶b,Brie {key},Age,Young,{key},15,1.5,6,kg,A{key};B{key},9,2026-01-31¶"
        f"b,,,Old,{key}2,17,3,7,kg,,,"
    )

    def described():
        brie = find_product(key)
        return brie.options, brie.cost, brie.unit, len(brie.barcodes), brie.sale_price, brie.sale_until.month

    expected = ({"Age": "Young"}, 6, "g", 1, 9, 2)
    assert "Done: 2 new" in bring(run, content).stdout
    assert (described(), balances.get(find_product(key).product_id).on_hand) == (expected, 1500)
    table = create_app(settings, database).test_client().get(f"/products?sku={key}", headers={"Accept": "text/csv"})
    assert bring(run, table.text).stdout.endswith("Would be 1 unchanged\n")
    assert "Would be 2 unchanged" in bring(run, content).stdout
    header, *rows = run("export", "products").stdout.splitlines()
    undo()
    assert not is_sold(key)
    assert bring(run, "¶".join([header, *(row for row in rows if key in row)])).exit_code == 0
    assert described() == expected


def test_only_a_shop_with_packs_exports_their_columns(run, api):
    can = api.call("POST", "/products", sku=uuid4().hex, name="Can", price="2")
    without = run("export", "products").stdout
    assert ("pack_of" in without, len({len(row) for row in csv.reader(io.StringIO(without))})) == (False, 1)
    six = api.call("POST", "/products", sku=uuid4().hex, name="Six", price="9", pack_of=can["product_id"], pack_units=6)
    rows = list(csv.DictReader(io.StringIO(run("export", "products").stdout)))
    api.request("DELETE", f"/products/{six['product_id']}")
    assert [(row["pack_of"], row["pack_units"]) for row in rows if row["pack_of"]] == [(can["sku"], "6")]


def test_a_customer_with_only_a_phone_is_imported_once(run):
    content = f"First Name,Last Name,Email,Phone¶Customer,{shops.new_key()},,514-555-0100"
    assert "Done: 1 new" in bring(run, content).stdout
    assert "1 unchanged" in bring(run, content).stdout


def test_past_sales_come_in_once_and_leave_the_stock_alone(run, undo):
    mug, number = shops.new_product(5), shops.new_key()[:12]
    content = f"Invoice,SKU,Qty,Date,Price¶{number},{mug.sku},2,2009-03-04,3¶C{number},{mug.sku},-1,2009-03-04,3"
    assert "Done: 2 new" in bring(run, content).stdout
    assert "2 unchanged" in bring(run, content).stdout
    assert balances.get(mug.product_id).on_hand == 5
    assert undo().endswith("2 rows undone, 0 refused\n")
    assert undo().endswith("0 rows undone, 0 refused, 2 with nothing to undo\n")


def test_the_rows_to_correct_are_not_written_under_the_name_of_a_workbook(run):
    Path("file.csv").write_text(f"SKU,Name,Price\n{shops.new_key()},Mug,five")
    refused = run("import", "file.csv", "--refused", "refused.XLSX")
    assert (refused.exit_code, Path("refused.XLSX").exists()) == (2, False)


def test_a_delivery_is_recognised_however_its_reference_is_typed(run):
    mug, reference = shops.new_product(5), f"Note {shops.new_key()}"
    Path("file.csv").write_text(f"SKU,Received\n{mug.sku},10")
    for typed in (reference, reference.lower()):
        done = run("import", "file.csv", "--yes", "--reference", typed)
        assert (done.exit_code, balances.get(mug.product_id).on_hand) == (0, 15), done.output


def test_counts_and_deliveries_in_kilograms_are_not_booked_as_grams(run):
    flour, bag = shops.new_key(), shops.new_product(1)
    bring(run, f"SKU,Name,Price,Stock,Unit¶{flour},Flour,2.40,12.5,kg")

    def on_hand_after(content):
        Path("file.csv").write_text(content)
        run("import", "file.csv", "--yes", "--reference", shops.new_key())
        return [balances.get(one.product_id).on_hand for one in (find_product(flour), bag)]

    assert on_hand_after(f"SKU,Received,Unit\n{flour},25,Kg\n{flour},300,g\n{bag.sku},2,kg") == [37_800, 3]
    assert on_hand_after(f"SKU,Stock,Unit\n{flour},11.25,kg") == [11_250, 3]
    assert on_hand_after(f"SKU,Stock,Unit\n{flour},9,lb\n{bag.sku},4,each") == [11_250, 4]


def test_a_resumed_file_with_credit_previews_the_rows_that_it_tries_again(run, monkeypatch):
    email, other = (f"{shops.new_key()}@example.com" for _ in range(2))
    [line] = runs.run("customers", [{"email": email, "name": "Ann"}]).lines
    names = iter(("Anne", "Annie"))
    monkeypatch.setattr(click, "confirm", lambda *_, **__: users.change(line.user_id, {"name": next(names)}, None))
    Path("file.csv").write_text(f"name,email,store credit\nAnna,{email},5\nBob,{other},5")
    assert "1 refused" in run("import", "file.csv").stdout

    again = run("import", "file.csv").stdout
    assert users.get(line.user_id).name == "Annie"
    assert "name Anne -> Anna" in again
    assert "1 row imported before" in again
    assert run("import", "file.csv", "--yes").exit_code == 0
    assert users.get(line.user_id).name == "Anna"


@pytest.mark.parametrize(
    ("content", "option", "field", "value"),
    [
        ("SKU;Name;Price¶{};Mug;1,250", "--decimal .", "price", "1250.00"),
        ("SKU;Name;Price¶{};Mug;1,250", "--decimal ,", "price", "1.25"),
        ("SKU;Name;Price;Sale price;Sale start¶{};Mug;9;5;9/10/26", "--dates day-first", "sale_from", "2026-10-09"),
        ("SKU;Name;Price;Sale price;Sale start¶{};Mug;9;5;9/10/26", "--dates month-first", "sale_from", "2026-09-10"),
        ("SKU;Name;Price¶{};crème;9", "--encoding cp850", "name", "crème"),
    ],
)
def test_an_option_says_how_an_unclear_cell_is_read(run, content, option, field, value):
    sku = shops.new_key()
    Path("file.csv").write_text(content.format(sku).replace("¶", "\n"), "cp850")
    done = run("import", "file.csv", "--yes", *option.split())
    assert done.exit_code == 0, done.output
    assert str(getattr(find_product(sku), field)).split()[0] == value


def test_the_command_asks_for_the_encoding_and_a_script_is_told_the_option(run):
    sku = shops.new_key()
    Path("file.csv").write_text(f"SKU;Name;Price\n{sku};MASŁO EXTRA;7,50\n", "windows-1250")
    for refused in (run("import", "file.csv", "--yes"), run("import", "file.csv", input="")):
        assert "4. windows-1250: MASŁO (--encoding windows-1250)" in refused.output
        assert (refused.exit_code, is_sold(sku)) == (1, False)
    done = run("import", "file.csv", input="4\ny\n")
    assert "read as windows-1250" in done.stdout
    assert (done.exit_code, find_product(sku).name) == (0, "MASŁO EXTRA")


def test_only_the_named_sheet_of_a_workbook_is_imported(run):
    book, skus = Workbook(), {"Spring": shops.new_key(), "Autumn": shops.new_key()}
    for name, sku in skus.items():
        sheet = book.create_sheet(name)
        sheet.append(["SKU", "Name", "Price"])
        sheet.append([sku, "Mug", 5])
    book.save("file.xlsx")
    run("import", "file.xlsx", "--yes", "--sheet", "Autumn")
    assert [is_sold(sku) for sku in skus.values()] == [False, True]


def test_a_count_goes_below_the_reservations_only_on_request(run, app):
    mug = shops.new_product(5)
    app.test_client().post("/orders", json={"items": [{"product_id": mug.product_id, "quantity": 3}]})
    for options, expected in (((), (5, 0)), (("--allow-short",), (2, 1))):
        bring(run, f"SKU,Stock¶{mug.sku},2", *options)
        stock = balances.get(mug.product_id)
        assert (stock.on_hand, stock.short) == expected
    bring(run, f"SKU,Name,Price,Stock¶{mug.sku},Mug,2.00,1", "--replace-stock", "--allow-short")
    assert balances.get(mug.product_id).short == 2


def test_a_negative_count_empties_the_stock_only_on_request(run):
    mug = shops.new_product(5)
    for options, units in (((), 5), (("--negative-as-zero",), 0)):
        bring(run, f"SKU,Stock¶{mug.sku},-2", *options)
        assert balances.get(mug.product_id).on_hand == units
