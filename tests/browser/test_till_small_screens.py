"""Each step of the till fits a small phone and a tablet's browser window, in French, whose words are longer."""

from decimal import Decimal

import pytest

from store_manager.models.shop import LoyaltyRule
from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import items, open_counter, open_line, scan
from tests.support.shop.staff import PIN, Team, reopen
from tests.support.shop.tills import configured_shop

SCREENS = [(1024, 694), (390, 664), (375, 647)]
SMALLEST = (360, 600)

# The tiles are left out: they scroll beneath the basket. A long form ends where its bar of buttons begins.
FIND_FAULTS = """
const [needed] = arguments;
const scope = [...document.querySelectorAll("dialog:modal")].at(-1) ?? document;
const nameOf = (one) => one.getAttribute("aria-label") ?? (one.labels?.[0] ?? one).innerText;
const common = (one, other) => {
  const [x, y] = [Math.max(one.left, other.left), Math.max(one.top, other.top)];
  const [right, bottom] = [Math.min(one.right, other.right), Math.min(one.bottom, other.bottom)];
  return new DOMRect(x, y, Math.max(0, right - x), Math.max(0, bottom - y));
};
function shownPartOf(control) {
  let part = common(control.getBoundingClientRect(), new DOMRect(0, 0, innerWidth, innerHeight));
  const bar = !control.closest(".form-end") && control.closest("form")?.querySelector(".form-end");
  part = bar ? common(part, new DOMRect(0, 0, innerWidth, bar.getBoundingClientRect().top)) : part;
  for (let box = control; box.parentElement && getComputedStyle(box).position !== "fixed"; box = box.parentElement) {
    if (getComputedStyle(box.parentElement).overflowY !== "visible") {
      part = common(part, box.parentElement.getBoundingClientRect());
    }
  }
  return part;
}
for (const box of document.querySelectorAll("main, dialog, .payment, .order-step")) box.scrollTop = 0;
const controls = [...scope.querySelectorAll(":is(button, a[href], input, select):not(.picks *)")]
  .filter((one) => one.checkVisibility());
const faults = [];
for (const [place, one] of controls.entries()) {
  const part = shownPartOf(one);
  const isCut = part.height < one.offsetHeight - 1 || part.width < one.offsetWidth - 1;
  if (isCut && (needed.includes(one) || one.matches(".keypad button"))) faults.push(`${nameOf(one)} needs scrolling`);
  for (const other of controls.slice(place + 1)) {
    const both = common(part, shownPartOf(other));
    if (both.width > 1 && both.height > 1) faults.push(`${nameOf(other)} covers ${nameOf(one)}`);
  }
}
return faults;
"""


@pytest.fixture
def fits(page):
    """Check a step on each screen. The keys and the named controls must show whole. The last screen stays."""
    faults = {}

    def check(step, *names, screens=SCREENS):
        for width, height in screens:
            page.resize(width, height)
            needed = [page.wait(lambda name=name: page.find("button, input", name), repr(name)) for name in names]
            if found := page.driver.execute_script(FIND_FAULTS, needed):
                faults[f"{step} at {width}"] = found
            page.screenshot(f"small-{step}-{width}")

    yield check
    assert not faults, "\n".join(f"{step}: {found}" for step, found in faults.items())


@pytest.fixture
def shop(page, site):
    """Ada, a clerk, is at the till. The customer has points and an account, and has bought the first tea before."""
    teas = [site.product(price="10.00") for _ in range(4)]
    cheese = site.product(5000, price="32.00", unit="g")
    customer = site.post("/users", {"name": f"Garage {unique_word()}"})
    saved = [{"name": "Personnel", "percent": Decimal(10)}]
    with configured_shop(loyalty=LoyaltyRule(points=5, per=Decimal(1)), saved_discounts=saved) as till:
        site.patch("/shop", {"payment_methods": [{"method": "CHEQUE", "name": "Chèque"}]})
        site.put(f"/users/{customer['user_id']}/account", {"limit": "1000.00"})
        basket = {"items": items(teas[0], 4), "user_id": customer["user_id"]}
        sale = site.post("/sales", basket | {"payments": [{"method": "CARD"}], "till": till})
        order = site.post("/orders", basket)
        try:
            team = Team(site.app, "Marie")
            team.add("Ada")
            page.open("/static/shop/icon.svg")
            page.driver.add_cookie({"name": "store_device", "value": team.enrol().get_cookie("store_device").value})
            yield teas, cheese, customer["name"], sale, order
        finally:
            page.driver.get("about:blank")
            reopen(site.app)


def sign_in(page):
    page.fill("NIP", PIN)
    page.click("Se connecter")
    page.see("Panier")
    open_counter(page, language="fr")


def fill_the_basket(page, fits, teas, cheese, customer):
    scan(page, cheese["barcode"])
    fits("weight", "Ajouter")
    page.fill("Poids", "0,25")
    page.click("Ajouter")
    scan(page, *(tea["barcode"] for tea in teas))
    fits("tiles", "Payer")
    page.click("Panier")
    page.click("Client")
    page.type(customer)
    page.click(customer)
    fits("customer", "Terminé")
    page.click("Terminé")
    page.see("200 points")
    fits("basket", "Payer", "Plus", *(f"1 {tea['name']}" for tea in teas))
    open_line(page, teas[0])
    page.field("Quantité").click()
    fits("quantity", "Payer")
    page.click("Terminé")
    page.click("Plus")
    fits("more", "Vendre une carte-cadeau", "Commande client")
    page.click("Vendre une carte-cadeau")
    fits("gift-card", "Montant", "Ajouter")
    page.click("Annuler")
    page.click("Remise")
    fits("discount", "Personnel", "Pourcentage de remise", "Motif", "Client ", "Appliquer")
    page.click("Personnel")


def pay_in_three_parts(page, fits):
    page.click("Payer")
    fits("payment", "Espèces", "Carte", "Chèque", "Partager", "Carte-cadeau", "Avoir", "Porté au compte", "Points")
    page.click("Points")
    page.fill("Montant remis", "5")
    fits("account", "Porté au compte")
    page.click("Porté au compte")
    page.see("7,00 $ payé sur")
    page.fill("Montant remis", "500")
    page.click("Carte")
    page.see("Une carte peut payer au plus")
    fits("refusal", "Espèces", "Carte")
    page.click("Espèces")
    page.click("Marie")
    fits("approval", "Autoriser")
    page.fill("NIP", PIN)
    page.click("Autoriser")
    fits("sold", "Vente suivante")


def test_no_control_covers_another_and_no_key_needs_scrolling(page, shop, fits):
    teas, cheese, customer, sale, order = shop
    page.open("/counter", language="fr")
    page.click("Ada")
    fits("pin", "Se connecter")
    sign_in(page)
    fill_the_basket(page, fits, teas, cheese, customer)
    pay_in_three_parts(page, fits)

    page.open(f"/counter#/orders/{order['order_id']}", language="fr")
    fits("order", "Encaisser", "Modifier les articles", "Plus")
    page.click("Encaisser")
    page.fill("Montant remis", "5")
    page.click("Espèces")
    fits("deposit", "Espèces", "Chèque", "Points", "Prendre comme acompte")
    page.click("Prendre comme acompte")
    page.see_no("Montant remis")

    page.open(f"/counter#/orders/{sale['order_id']}", language="fr")
    page.click("Retourner")
    page.field(teas[0]["name"]).click()
    fits("return", "Enregistrer le retour")

    page.open("/counter#/device", language="fr")
    fits("device", "Fermer")

    page.open("/counter#/stock", language="fr")
    page.see("Stock faible")
    scan(page, teas[0]["barcode"])
    fits("stock", "Enregistrer")

    page.click("Quart")
    fits("shift", "Compter et", "Entrée", "Sortie")
    page.click("Sortie")
    fits("cash-out", "Montant", "Motif", "Enregistrer")
    page.click("Annuler")
    page.click("Compter et")
    fits("closing", "Espèces comptées", "Comparer")


def test_an_exchange_and_an_offline_payment_in_several_parts_fit(page, site, shop, fits):
    teas, _, _, sale, _ = shop
    page.open("/counter", language="fr")
    page.click("Ada")
    sign_in(page)
    page.open(f"/counter#/orders/{sale['order_id']}", language="fr")
    page.click("Échanger")
    page.see("Ce qui revient")
    for tea in teas[1:3]:
        page.click(tea["name"])
    page.fill(teas[0]["name"], "1")
    page.see("11,50 $")
    fits("exchange", "Passer au paiement")

    open_counter(page, language="fr")
    scan(page, teas[0]["barcode"])
    site.line.is_cut = True
    page.driver.execute_script("dispatchEvent(new Event('online'))")
    page.see("Pas de connexion", "Gardez cette page ouverte")  # as on plain HTTP, it has no service worker
    page.click("Payer")
    fits("offline", "Espèces", "Carte", screens=[*SCREENS, SMALLEST])
    methods = ("Espèces", "Carte", "Chèque")
    for paid, method in enumerate(methods, start=1):
        page.fill("Montant remis", "2")
        page.click(method)
        page.see(f"{2 * paid},00 $ payé sur")
    fits("parts", "Espèces", "Carte", *(f"Retirer {method}" for method in methods), screens=[*SCREENS, SMALLEST])

    page.fill("Montant remis", "200000")
    page.click("Espèces")
    page.see("Le client a-t-il remis 200 000,00 $ en espèces ?")
    page.screenshot("small-much-cash")
    page.click("Annuler")
    page.fill("Montant remis", "20")
    page.click("Espèces")
    page.see("Vente suivante", "14,50 $")
