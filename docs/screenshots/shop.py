"""Prepares the sample shop for its pictures: names in the picture's language, and a shift with some sales."""

from __future__ import annotations

import json
import urllib.request
from dataclasses import dataclass
from typing import Any

TIMEOUT_S = 60
TILL = "front"
FLOAT = "150.00"
SALES = (
    ({"method": "CARD"}, {"PEN-FOUNTAIN": 1, "INK-BLUE": 1}),
    ({"method": "CASH", "tendered": "20.00"}, {"CARD-BDAY": 2, "FUDGE": 1}),
    ({"method": "CASH", "tendered": "100.00"}, {"MUG": 2, "TOTE": 1, "SYRUP": 1}),
)
"""The payment of each sale, and its units by SKU."""

FRENCH = {
    # Categories
    "Books": "Livres",
    "Coffee and tea": "Café et thé",
    "Desk": "Bureau",
    "Electronics": "Électronique",
    "Gifts": "Cadeaux",
    "Paper": "Papeterie",
    "Pens": "Écriture",
    "Snacks": "Collations",
    # Products and their families
    '27" screen': "Écran de 27 po",
    "Beeswax candle": "Bougie en cire d'abeille",
    "Birds of the St. Lawrence": "Oiseaux du Saint-Laurent",
    "Birthday card": "Carte d'anniversaire",
    "Blue ink, 50 ml": "Encre bleue, 50 ml",
    "Canvas tote bag": "Sac en toile",
    "Clear tape": "Ruban adhésif",
    "Coffee beans, by weight": "Café en grains, au poids",
    "Coloured pencils, set of 24": "24 crayons de couleur",
    "Dark chocolate bar": "Chocolat noir",
    "Earl Grey, 20 bags": "Earl Grey, 20 sachets",
    "Envelopes, pack of 25": "25 enveloppes",
    "Eraser": "Gomme",
    "Fountain pen": "Stylo-plume",
    "Gel pen": "Stylo gel",
    "Gift wrapping": "Emballage cadeau",
    "Maple fudge": "Fudge à l'érable",
    "Maple syrup, 540 ml": "Sirop d'érable, 540 ml",
    "Mechanical keyboard": "Clavier mécanique",
    "Notebook": "Carnet",
    "Postcard of Montréal": "Carte postale de Montréal",
    "Sparkling water, pack of 6": "Eau pétillante, paquet de 6",
    "Sticky notes": "Notes adhésives",
    "Stoneware mug": "Tasse en grès",
    "T-shirt, White, L": "T-shirt, blanc, L",
    "T-shirt, White, M": "T-shirt, blanc, M",
    "T-shirt, White, S": "T-shirt, blanc, S",
    "Weekly planner": "Agenda",
    "Wildflower honey, 500 g": "Miel de fleurs, 500 g",
    # A promotion, and the till
    "Tea and honey": "Thé et miel",
    "Front till": "Caisse avant",
}
"""The sample's names that a picture shows. The sample itself is mostly in English."""
ENGLISH = {french: english for english, french in FRENCH.items()}


def translate(name: str, language: str) -> str:
    """Return a name of the sample in this language, or unchanged if it has no translation."""
    return (FRENCH if language == "fr" else ENGLISH).get(name, name)


@dataclass(frozen=True)
class SampleShop:
    """A store that has `sample --full` and no access keys."""

    address: str

    def call(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Any:
        """Send a request to the API, and return the JSON of its response."""
        data = None if body is None else json.dumps(body).encode()
        headers = {"Content-Type": "application/json"} | (headers or {})
        request = urllib.request.Request(self.address + path, data, headers, method=method)  # noqa: S310
        with urllib.request.urlopen(request, timeout=TIMEOUT_S) as response:  # noqa: S310
            return json.load(response)

    def find_product(self, sku: str) -> dict[str, Any]:
        """Return the product that has this SKU."""
        product: dict[str, Any] = self.call("GET", f"/products?sku={sku}")["products"][0]
        return product

    def switch_to(self, language: str) -> None:
        """Give the products, the promotions and the till their names in this language."""
        for product in self.call("GET", "/products?limit=100")["products"]:
            self._rename(f"/products/{product['product_id']}", product, language)
        for promotion in self.call("GET", "/promotions")["promotions"]:
            self._rename(f"/promotions/{promotion['promotion_id']}", promotion, language)
        tills = self.call("GET", "/shop")["tills"]
        self.call("PATCH", "/shop", {"tills": [till | {"name": translate(till["name"], language)} for till in tills]})

    def _rename(self, path: str, record: dict[str, Any], language: str) -> None:
        names = {key: translate(record[key], language) for key in ("name", "family", "category") if record.get(key)}
        if any(name != record[key] for key, name in names.items()):
            self.call("PATCH", path, names)

    def work_a_shift(self, language: str) -> str:
        """Record a float and some sales at the till, and return the number of the last sale.

        A second call records nothing again. Each language has its own sales, because a sale keeps its products' names.
        """
        movement = {"kind": "FLOAT", "amount": FLOAT}
        self.call("POST", f"/tills/{TILL}/shifts/1/cash-movements", movement, {"Idempotency-Key": "pictures-float"})
        numbers: list[str] = []
        for index, (payment, units) in enumerate(SALES):
            items = [{"product_id": self.find_product(sku)["product_id"], "quantity": units[sku]} for sku in units]
            body = {"items": items, "payments": [payment], "till": TILL}
            sale = self.call("POST", "/sales", body, {"Idempotency-Key": f"pictures-{language}-{index}"})
            numbers.append(sale["number"])
        return numbers[-1]
