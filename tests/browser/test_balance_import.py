"""An owner imports gift cards in a real browser."""

from uuid import uuid4


def test_gift_cards_come_in_after_a_question_and_are_undone(page, site, tmp_path):
    code, file = uuid4().hex.upper(), tmp_path / f"{uuid4().hex}.csv"
    file.write_text(f"Code,Name,Balance\n{code},Ann,20.00\n7002,Bo,0\n")
    page.open("/office#/import")
    page.fill("Choose a file", file)
    page.click("Gift cards, with what is left on them")
    page.click("Confirm and preview")
    page.see("New 1 Skipped 1", "Gift card · new: 20.00")
    page.click("Import these rows")
    page.see("The import is done.")
    assert site.post("/gift-cards/lookup", {"code": code})["balance"] == "20.00"
    page.click("Undo", row=file.name)
    page.see("Loses its 20.00")
    page.click("Undo")
    page.see("1 row is undone.")
    assert site.post("/gift-cards/lookup", {"code": code})["balance"] == "0.00"
