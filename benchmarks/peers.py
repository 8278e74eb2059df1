"""Two small servers of the same reads, to measure the store's against: a floor, and what a tutorial would write.

- `floor`: Flask, prepared statements and orjson. It has no log, deadline, retry, validation, ETag or cursor.
- `tutorial`: Flask-RESTX with its marshalling, and plain cqlengine.

    CASSANDRA_HOSTS=… CASSANDRA_KEYSPACE=… HTTP_PORT=… python -m benchmarks.peers floor
"""

from __future__ import annotations

import multiprocessing
import sys
from functools import partial
from typing import TYPE_CHECKING, Any
from uuid import UUID

import orjson
from cassandra import ConsistencyLevel, ProtocolVersion
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile
from cassandra.cqlengine import columns, connection
from cassandra.cqlengine.models import Model
from cassandra.query import dict_factory
from flask import Flask, Response, abort, request
from flask_restx import Api, Resource, fields, marshal
from granian import Granian
from granian.constants import Interfaces

from store_manager.hosting.server import main as server
from store_manager.settings import load

if TYPE_CHECKING:
    from store_manager.settings import Settings

SHOWN = ("product_id", "sku", "name", "price", "currency", "category", "description", "created_at", "updated_at")
HEAD = "kind = 0 AND sequence = 0 AND operation_id = 00000000-0000-0000-0000-000000000000"
NO_OPERATION = UUID(int=0)


def make_floor(settings: Settings) -> Flask:
    """Return the cheapest server of these reads that Flask allows."""
    profile = ExecutionProfile(consistency_level=ConsistencyLevel.LOCAL_QUORUM, row_factory=dict_factory)
    cluster = Cluster(
        list(settings.cassandra_hosts),
        protocol_version=ProtocolVersion.V5,
        execution_profiles={EXEC_PROFILE_DEFAULT: profile},
    )
    session, keyspace = cluster.connect(), settings.cassandra_keyspace
    read_product = session.prepare(f"SELECT {', '.join(SHOWN)} FROM {keyspace}.products WHERE product_id = ?")  # noqa: S608
    list_products = session.prepare(f"SELECT {', '.join(SHOWN)} FROM {keyspace}.products LIMIT ?")  # noqa: S608
    read_stock = session.prepare(
        f"SELECT product_id, on_hand, reserved, version, updated_at FROM {keyspace}.stocks "  # noqa: S608
        f"WHERE product_id = ? AND {HEAD}"
    )
    app = Flask(__name__)

    def answer(thing: Any) -> Response:
        return Response(orjson.dumps(thing, default=str), mimetype="application/json")

    app.add_url_rule("/livez", "livez", lambda: answer({}))
    app.add_url_rule(
        "/products/<uuid:key>", "product", lambda key: answer(session.execute(read_product, [key]).one() or abort(404))
    )
    app.add_url_rule(
        "/stocks/<uuid:key>", "stock", lambda key: answer(session.execute(read_stock, [key]).one() or abort(404))
    )
    app.add_url_rule(
        "/products",
        "products",
        lambda: answer({"products": session.execute(list_products, [int(request.args["limit"])]).all()}),
    )
    return app


class Product(Model):
    """The store's products, as cqlengine reads them."""

    __table_name__ = "products"
    product_id = columns.UUID(partition_key=True)
    sku = columns.Text()
    name = columns.Text()
    price = columns.Decimal()
    currency = columns.Text()
    category = columns.Text()
    description = columns.Text()
    created_at = columns.DateTime()
    updated_at = columns.DateTime()


class Stock(Model):
    """The store's stocks, as cqlengine reads them."""

    __table_name__ = "stocks"
    product_id = columns.UUID(partition_key=True)
    kind = columns.TinyInt(primary_key=True)
    sequence = columns.BigInt(primary_key=True, clustering_order="DESC")
    operation_id = columns.UUID(primary_key=True)
    on_hand = columns.BigInt()
    reserved = columns.BigInt()
    version = columns.BigInt()
    updated_at = columns.DateTime()


PRODUCT = {
    **{name: fields.String for name in SHOWN if not name.endswith("_at")},
    **{name: fields.DateTime for name in SHOWN if name.endswith("_at")},
}
STOCK = {
    "product_id": fields.String,
    "on_hand": fields.Integer,
    "reserved": fields.Integer,
    "version": fields.Integer,
    "updated_at": fields.DateTime,
}


def make_tutorial(settings: Settings) -> Flask:
    """Return the server of these reads that a tutorial on Flask-RESTX and cqlengine would end with."""
    connection.setup(
        list(settings.cassandra_hosts), settings.cassandra_keyspace, consistency=ConsistencyLevel.LOCAL_QUORUM
    )
    app = Flask(__name__)
    api = Api(app)

    class Live(Resource):
        def get(self) -> dict[str, Any]:
            return {}

    class OneProduct(Resource):
        def get(self, key: UUID) -> Any:
            return marshal(Product.objects(product_id=key).first() or abort(404), PRODUCT)

    class OneStock(Resource):
        def get(self, key: UUID) -> Any:
            head = Stock.objects(product_id=key, kind=0, sequence=0, operation_id=NO_OPERATION).first()
            return marshal(head or abort(404), STOCK)

    class Products(Resource):
        def get(self) -> Any:
            found = Product.objects.all().limit(int(request.args["limit"]))
            return {"products": [marshal(product, PRODUCT) for product in found]}

    api.add_resource(Live, "/livez")
    api.add_resource(OneProduct, "/products/<uuid:key>")
    api.add_resource(OneStock, "/stocks/<uuid:key>")
    api.add_resource(Products, "/products")
    return app


PEERS = {"floor": make_floor, "tutorial": make_tutorial}


def _load(name: str) -> Flask:
    settings = load()
    server.exit_with_parent(settings)
    return PEERS[name](settings)


def main() -> None:
    """Serve the peer that is named, until a signal."""
    settings = load()
    multiprocessing.set_start_method("spawn", force=True)
    peer = Granian(
        "benchmarks.peers:main",
        address=settings.http_host,
        port=settings.http_port,
        interface=Interfaces.WSGI,
        blocking_threads=settings.http_threads,
        log_enabled=False,
    )
    peer.serve(target_loader=partial(_load, sys.argv[1]), wrap_loader=False)


if __name__ == "__main__":
    main()
