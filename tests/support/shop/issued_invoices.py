"""Invoices as the store keeps them, which together use every part of their page. Digests pin them: change none."""

from datetime import date
from decimal import Decimal
from uuid import UUID

from store_manager.models.invoices import Invoice, InvoiceLine, InvoiceTax, SaleOfLine
from store_manager.models.parties import Party

LYON = Party(
    name="Thés & Cie",
    street="12, rue Mercière",
    postcode="69002",
    city="Lyon",
    country="FR",
    tax_number="FR32 123456789",
    business_number="SIRET 123 456 789 00012",
)
BERLIN = Party(
    name="Werk <Süd>",
    street="Torstraße 8",
    postcode="10115",
    city="Berlin",
    country="DE",
    tax_number="DE123456788",
    business_number="HRB 4711",
)
MONTREAL = Party(name="Roy", street="1 Main", postcode="H2X 1Y4", city="Montréal", country="CA", tax_number="12 RT01")


def _line(name, quantity, unit_price, net, taxes, **more):
    values = {"sku": name[:3].upper(), "price_per": 1, "discount": Decimal(0)} | more
    amounts = {code: Decimal(amount) for code, amount in taxes.items()}
    return InvoiceLine(
        name=name, quantity=quantity, unit_price=Decimal(unit_price), net=Decimal(net), taxes=amounts, **values
    )


def _tax(code, percent, base, amount, **more):
    return InvoiceTax(code=code, percent=Decimal(percent), base=Decimal(base), amount=Decimal(amount), **more)


def list_issued(edition):
    """Return documents of an edition by a name for each. The last one cancels the first."""
    on_account = Invoice(
        series="2020-05",
        sequence=7,
        kind="INVOICE",
        edition=edition,
        order_number="7KQ4-M2XD",
        issued_on=date(2020, 5, 4),
        booked_on=date(2020, 5, 1),
        due_on=date(2020, 5, 31),
        language="fr",
        currency="EUR",
        seller=LYON,
        buyer=BERLIN,
        note="Merci !\nÀ bientôt",
        reductions=["Trade"],
        total=Decimal("1541.00"),
        on_account=Decimal("1500.00"),
        taxes=[_tax("TVA", 20, "1242.50", "248.50")],
        lines=[
            _line("Théière <fonte>", 5, "246.8333", "1229.17", {"TVA": "245.83"}, discount=Decimal("5.00")),
            _line("Sencha", 350, "20.00", "7.00", {"TVA": "1.40"}, unit="g", price_per=1000),
            _line("Ruban", 1500, "0.422", "6.33", {"TVA": "1.27"}, unit="mm", price_per=100),
            _line("Card", 1, "50.00", "50.00", {}, is_gift_card=True),
        ],
    )
    if edition:
        on_account = on_account.replace(
            seller_address="12, rue Mercière\n69002 Lyon\nFrance",
            buyer_address="Torstraße 8\n10115 Berlin\nGermany",
            buyer_order_number="PO-4711",
            delivered_on=date(2020, 5, 2),
            difference=Decimal("-1.00"),
            iban="FR76 3000 6000 0112 3456 7890 189",
            logo_id=UUID(int=1),
        )
    paid = on_account.replace(on_account=Decimal(0), due_on=None, difference=None, reductions=[], iban=None)
    correction = {"kind": "CREDIT_NOTE", "sequence": 8, "corrects": "2020-05-0007", "due_on": None, "iban": None}
    credit_note = on_account.replace(**correction, corrects_issued_on=date(2020, 5, 4))
    return {
        "on account": on_account,
        "exempt": paid.replace(
            currency="JPY",
            exemption="Art. 262 ter",
            exemption_kind="INTRA_EU" if edition else None,
            total=Decimal(3600),
            taxes=[_tax("TVA", 20, 3600, 0, exempt=True)],
            lines=[_line("Matcha", 3, 1200, 3600, {"TVA": 0})],
        ),
        "two taxes": paid.replace(
            currency="CAD",
            seller=MONTREAL,
            seller_address="1 Main\nMontréal QC H2X 1Y4\nCanada" if edition else None,
            total=Decimal("114.98"),
            taxes=[
                _tax("GST", 5, "100.00", "5.00", name_fr="TPS", number="12 RT01"),
                _tax("QST", "9.975", "100.00", "9.98", name_fr="TVQ", number="34 TQ01"),
            ],
            lines=[_line("Kettle", 1, "100.00", "100.00", {"GST": "5.00", "QST": "9.98"})],
        ),
        "credit note": credit_note,
        "cancellation": credit_note.replace(revision=1, note=None),
    }


def collect(invoice, days):
    """Return an invoice as a collective one, whose lines were sold in turn on these days of May 2020."""
    lines = []
    for line, day in zip(invoice.lines, days, strict=True):
        sale = SaleOfLine(order_id=UUID(int=day), order_number=f"7KQ4-M2X{day}", entry=1, booked_on=date(2020, 5, day))
        if day == days[0]:
            sale.order_reference, sale.delivered_on = "Site <7>", date(2020, 5, 4)
        lines.append(InvoiceLine(**dict(line) | {"sale": sale}))
    return invoice.replace(lines=lines)
