"""An issued invoice keeps every byte and its look. Other bytes need a new edition, never a new digest."""

from decimal import Decimal
from hashlib import sha256
from pathlib import Path

import pytest

from store_manager.controllers.mail import bodies
from store_manager.controllers.money.paper_countries import FRENCH_COUNTRIES
from store_manager.controllers.orders import invoice_documents
from store_manager.dao import photos as photo_rows
from store_manager.models.invoices import InvoiceLine
from store_manager.models.photos import ProductPhoto
from store_manager.services.orders import invoices
from tests.support.shop.issued_invoices import collect, list_issued


@pytest.fixture(autouse=True)
def _rendering(client, monkeypatch):
    monkeypatch.setattr(photo_rows, "find", lambda _: ProductPhoto(jpeg=b"logo"))
    monkeypatch.setattr(invoices, "find_cancellation", lambda _: None)
    with client.application.test_request_context():
        yield


def digest_of(texts):
    return sha256("".join(texts).encode()).hexdigest()[:16]


def text_of(invoice, language):
    return bodies.convert(invoice_documents.render_page(invoice, language)).text.replace("\N{NO-BREAK SPACE}", " ")


@pytest.mark.parametrize(
    ("edition", "digests"),
    [
        (None, ("7a45b5a44ea55936", "110432ca5f01c3a8", "303ef1600b93d787")),
        (2, ("84d6a7c3f2f8819a", "255d7cf69a779c83", "988de4e22bc27dcf")),
        (3, ("7b0156c210f9a90e", "255d7cf69a779c83", "b979f481e72f812c")),
    ],
)
def test_each_edition_keeps_its_pages_its_xml_and_its_mails(monkeypatch, edition, digests):
    """The digests of the first two editions are of what version 1.4.0 returned."""
    issued = list_issued(edition)
    forms = [(None, None), ("en", None), ("en", "a4"), ("fr", "letter")]
    pages = [invoice_documents.render_page(one, *form) for one in issued.values() for form in forms]
    monkeypatch.setattr(invoices, "find_cancellation", lambda _: issued["cancellation"])
    pages += [invoice_documents.render_page(issued["on account"], *form) for form in forms]
    files = [invoice_documents.render_xml(one) for name, one in issued.items() if name != "two taxes"]
    mails = [part for page in pages for part in bodies.convert(page)]
    assert (digest_of(pages), digest_of(files), digest_of(mails)) == digests


def test_a_collective_invoice_keeps_its_pages_its_xml_and_its_mails():
    issued = [collect(list_issued(3)[name], (1, 1, 2, 3)) for name in ("on account", "cancellation")]
    pages = [invoice_documents.render_page(one, language) for one in issued for language in ("en", "fr")]
    files = map(invoice_documents.render_xml, issued)
    mails = [part for page in pages for part in bodies.convert(page)]
    assert digest_of([*pages, *files, *mails]) == "af5900db922b7326"
    expected = [
        "Période | Du 1er mai 2020 au 4 mai 2020",
        "Vente 7KQ4-M2X1 du 1er mai 2020, Site <7> · Livré le 4 mai 2020 · 1 483,40 € taxes comprises",
        "Sencha, SEN · TVA 20 % | 350 g | 20,00 € / kg | 7,00 €",
        "Vente 7KQ4-M2X2 du 2 mai 2020, 7,60 € taxes comprises",
    ]
    assert [line for line in text_of(issued[0], "fr").splitlines() if line in expected] == expected


@pytest.mark.parametrize(("days", "has_xml"), [((1, 2), True), ((1, 2, 3), False)])
def test_sales_whose_rounded_taxes_the_rules_would_refuse_have_no_xml(days, has_xml):
    line = InvoiceLine(net=Decimal(103), taxes={"TVA": Decimal(21)})  # 20 % would be 20.6 yen
    invoice = list_issued(3)["on account"].replace(currency="JPY", lines=[line] * len(days))
    assert (invoice_documents.find_xml_obstacle(collect(invoice, days)) is None) == has_xml


@pytest.mark.parametrize(
    ("edition", "name", "digest"), [(2, "purchase-order", "88e4fb90def5b619"), (3, "paper-3", "4902ab8329e7e79f")]
)
def test_each_edition_keeps_its_style_sheet(client, edition, name, digest):
    assert f'href="/static/receipt/{name}.css"' in invoice_documents.render_page(list_issued(edition)["exempt"])
    assert digest_of(Path(client.application.static_folder, "receipt", f"{name}.css").read_text("utf-8")) == digest


def test_an_invoice_says_all_that_the_law_asks_for():
    lines = text_of(list_issued(3)["on account"], "fr").splitlines()
    expected = [
        *("Thés & Cie", "12, rue Mercière", "Nº d\u2019entreprise : SIRET 123 456 789 00012"),
        *("Nº de TVA ou de taxe : FR32 123456789", "Facture 2020-05-0007"),
        *("Werk <Süd>", "10115 Berlin", "Allemagne"),
        *("Nº d\u2019entreprise : HRB 4711", "Nº de TVA ou de taxe : DE123456788"),
        *("Date | 4 mai 2020", "Échéance | 31 mai 2020", "Date de vente | 1er mai 2020"),
        *("Date de livraison | 2 mai 2020", "Notre référence | 7KQ4-M2XD", "Votre commande | PO-4711"),
        "1 500,00 € à payer au plus tard le 31 mai 2020",
        "Théière <fonte>, THÉ · TVA 20 % · Remise \u22125,00 € | 5 | 246,8333 € | 1 229,17 €",
        "Sencha, SEN · TVA 20 % | 350 g | 20,00 € / kg | 7,00 €",
        "Ruban, RUB · TVA 20 % | 1,5 m | 0,422 € / 100 mm | 6,33 €",
        "Carte-cadeau | 1 | 50,00 € | 50,00 €",
        *("Total hors taxes | 1 292,50 €", "TVA 20 % sur 1 242,50 € | 248,50 €", "Total (EUR) | 1 541,00 €"),
        *("Écart à la caisse | \u22121,00 €", "Payé | 40,00 €", "Reste à payer | 1 500,00 €"),
        *("IBAN : FR76 3000 6000 0112 3456 7890 189", "Remises : Trade", "À bientôt"),
        *(invoice_documents.TEXTS["fr"][f"note_{subject}"].replace("\xa0", " ") for subject in ("PMT", "PMD", "AAB")),
    ]
    assert [line for line in lines if line in expected] == expected


@pytest.mark.parametrize(
    ("name", "shown", "left_out"),
    [
        ("exempt", ("¥3,600 paid", "TVA: exempt | ¥0", "exemption: Art. 262 ter", "Intra-community"), ("Due", "20%")),
        ("two taxes", ("GST no.: 12 RT01", "QST no.: 34 TQ01", "Total (CAD) | $114.98", "May 4"), ("Tax no.: 12",)),
        ("credit note", ("Corrects invoice 2020-05-0007 of 4 May 2020", "your account | €1,500.00"), ("due", "€40 ")),
        ("cancellation", ("Cancels invoice 2020-05-0007 of 4 May 2020",), ("Refunded", "refund", "your account")),
    ],
)
def test_each_kind_of_document_says_only_what_is_true_of_it(name, shown, left_out):
    text = text_of(list_issued(3)[name], "en")
    assert [words for words in shown if words not in text] == []
    assert [words for words in left_out if words in text] == []


def test_only_a_foreign_address_names_its_country_in_the_language_of_the_page():
    abroad = list_issued(3)["on account"]
    lines = "Torstraße 8\n10115 Berlin"
    at_home = abroad.replace(seller=abroad.buyer, seller_address=lines, buyer_address=lines)
    assert "10115 Berlin\nGermany" in text_of(abroad, "en")
    assert text_of(at_home, "fr").count(lines) == 2
    assert "Allemagne" not in text_of(at_home, "fr")


def test_the_third_edition_keeps_its_names_of_countries():
    assert digest_of(map(repr, FRENCH_COUNTRIES.items())) == "37be97f8b58c07a8"
