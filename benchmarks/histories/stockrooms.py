"""The goods of a chain in a history: clerks who transfer and buy them, an importer, and the stocks that they leave.

The clerks work on the same few documents, and the cashiers sell the same products. One product is plentiful. The other
is scarce, so that its average cost keeps changing, and sales compete with transfers for its last units.
"""

from __future__ import annotations

from collections import deque
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from http import HTTPStatus
from itertools import cycle, product
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import uuid4

from benchmarks.histories.clients import get_until_answered, list_all, send_until_answered
from benchmarks.histories.final_states import MAX_CONCURRENT_READS
from benchmarks.histories.histories import Goods, OperationKind, Outcome

if TYPE_CHECKING:
    from collections.abc import Sequence
    from random import Random

    from benchmarks.histories.clients import Client, Server
    from benchmarks.histories.histories import Attempt

MAIN, BRANCH = LOCATIONS = ("main", "north")
PLENTIFUL = {"name": "Pencil", "price": "3.37", "cost": "1.13"}
SCARCE = {"name": "Ink", "price": "0.90", "cost": "0.41"}
PLENTIFUL_UNITS, SCARCE_UNITS = 1_000_000, 7
LINES_PER_IMPORT = 4

ACTIONS = {"transfer": 2, "purchase": 2, "arrivals": 8, "send back": 2, "closing": 1}
"""The weight of each action of a clerk."""

WITHOUT_RETRY, SENT_TWICE = 0.2, 0.2
"""The shares of requests that are left alone if their outcome is unknown, and that are sent again after a success."""


class Document(NamedTuple):
    """A transfer or a purchase order that was dispatched. Only a transfer has a `source`."""

    kind: OperationKind
    document_id: str
    source: str | None


@dataclass
class Stockroom:
    """What clerks, cashiers and the importer share. `imported` has the id and the units of products to be sold."""

    tag: str
    plentiful_id: str
    scarce_id: str
    supplier_id: str
    documents: deque[Document] = field(default_factory=lambda: deque(maxlen=3))
    imported: deque[tuple[str, int]] = field(default_factory=lambda: deque(maxlen=LINES_PER_IMPORT))
    unfinished_imports: list[Attempt] = field(default_factory=list)

    def move_goods(self, client: Client, random: Random) -> None:
        """Do one random action of a clerk."""
        [action] = random.choices(list(ACTIONS), list(ACTIONS.values()))
        if action == "transfer":
            route = random.sample(LOCATIONS, 2)
            body: dict[str, Any] = {"from": route[0], "to": route[1], "items": self._choose_items(random, 5)}
            self.dispatch(client, OperationKind.TRANSFER, body, **_choose_sending(random))
        elif action == "purchase" or not self.documents:
            items = [one | {"unit_cost": f"0.{random.randint(1000, 9999)}"} for one in self._choose_items(random, 12)]
            body = {"supplier_id": self.supplier_id, "location": random.choice(LOCATIONS), "items": items}
            self.dispatch(client, OperationKind.PURCHASE, body, **_choose_sending(random))
        else:
            kind, document_id, source = random.choice(self.documents)
            step: dict[str, Any] = {}
            if action != "closing":
                step["items"] = random.sample(self._choose_items(random, 2 if source else 5), random.randint(1, 2))
            if action == "send back":
                action, step = ("arrivals", step | {"location": source}) if source else ("returns", step)
            elif action == "arrivals" and not source:
                step["freight"] = random.choice(["0.00", "0.07", "1.01"])
            client.make_step(kind, document_id, action, step, **_choose_sending(random))

    def dispatch(self, client: Client, kind: OperationKind, body: dict[str, Any], **sending: bool) -> None:
        """Create a transfer or a purchase order, and dispatch it."""
        created = client.make_step(kind, None, "draft", body, **sending)
        if created.outcome is Outcome.OK:
            document_id = created.response["document_id"]
            if client.make_step(kind, document_id, "dispatch", None, **sending).outcome is not Outcome.FAIL:
                self.documents.append(Document(kind, document_id, body.get("from")))

    def _choose_items(self, random: Random, max_units: int) -> list[dict[str, Any]]:
        product_ids = (self.plentiful_id, self.scarce_id)
        return [{"product_id": key, "quantity": random.randint(1, max_units)} for key in product_ids]

    def import_products(self, client: Client, random: Random) -> None:
        """Create products with their stocks by one batch, and offer half of them to the cashiers."""
        lines: list[dict[str, Any]] = [
            {
                "sku": f"{self.tag}-{random.getrandbits(48):012x}",
                "name": "Sticker",
                "price": "0.25",
                "cost": f"0.{random.randint(10, 20)}",
                "initial_quantity": random.randint(1, 9),
            }
            for _ in range(LINES_PER_IMPORT)
        ]
        batch = client.import_products(lines, None, **_choose_sending(random))
        if batch.outcome is not Outcome.OK:
            self.unfinished_imports.append(batch)
        told = batch.response.get("lines") or ()
        for line, one in zip(lines[: LINES_PER_IMPORT // 2], told, strict=False):
            if one["outcome"] == "created":
                self.imported.append((one["product_id"], line["initial_quantity"]))

    def finish_imports(self, client: Client) -> None:
        """Repeat the batches that were given up. Recovery does not finish their drafts, so an audit would find them."""
        for batch in self.unfinished_imports:
            client.import_products(batch.request["lines"], batch.operation)


def _choose_sending(random: Random) -> dict[str, bool]:
    return {"retry": random.random() > WITHOUT_RETRY, "twice": random.random() < SENT_TWICE}


def create_stockroom(server: Server, tag: str) -> Stockroom:
    """Create a second location, a supplier, and two products with a stock at both locations. Raises NoAnswerError."""

    def post(path: str, body: dict[str, Any]) -> Any:
        return send_until_answered(server, "POST", path, body, key=uuid4().hex).body

    def create_product(values: dict[str, str], units: int) -> str:
        product_id: str = post("/products", values | {"sku": f"{tag}-{values['name']}"})["product_id"]
        for location in LOCATIONS:
            post(f"/stocks?location={location}", {"product_id": product_id, "quantity": units})
        return product_id

    if get_until_answered(server, f"/locations/{BRANCH}").status == HTTPStatus.NOT_FOUND:
        post("/locations", {"location": BRANCH, "name": "North"})
    product_ids = create_product(PLENTIFUL, PLENTIFUL_UNITS), create_product(SCARCE, SCARCE_UNITS)
    return Stockroom(tag, *product_ids, post("/suppliers", {"name": tag})["supplier_id"])


def read_goods(servers: Sequence[Server], stockroom: Stockroom, tills: dict[str, str]) -> Goods:
    """Read the products, their stocks with all movements, and the documents at the end of a history."""

    def read_stock(server: Server, place: tuple[str, str]) -> dict[str, Any] | None:
        path, query = f"/stocks/{place[0]}", f"location={place[1]}"
        reply = get_until_answered(server, f"{path}?{query}")
        if reply.status != HTTPStatus.OK:
            return None
        return {**reply.body, "movements": list(list_all(server, f"{path}/movements", "movements", f"&{query}"))}

    first_counts = {
        stockroom.plentiful_id: (PLENTIFUL_UNITS, PLENTIFUL["cost"]),
        stockroom.scarce_id: (SCARCE_UNITS, SCARCE["cost"]),
    }
    imported = [
        {name: one[name] for name in ("product_id", "sku")}
        for one in list_all(servers[0], "/products", "products")
        if one["sku"].lower().startswith(stockroom.tag) and one["product_id"] not in first_counts
    ]
    places = [*product(first_counts, LOCATIONS), *((one["product_id"], MAIN) for one in imported)]
    with ThreadPoolExecutor(MAX_CONCURRENT_READS) as pool:
        stocks = [stock for stock in pool.map(read_stock, cycle(servers), places) if stock]
    documents = {
        document[f"{name}_id"]: document
        for path, name in (("/transfers", "transfer"), ("/purchase-orders", "purchase_order"))
        for document in list_all(servers[0], path, f"{name}s")
        if document["items"][0]["product_id"] in first_counts
    }
    return Goods(tills, first_counts, imported, stocks, documents)
