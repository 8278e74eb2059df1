"""Clients that sell over HTTP during a drill. They repeat a request with its idempotency key until it is decided."""

import json
import socket
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException
from ssl import SSLContext
from uuid import uuid4

from tests.support.waiting import until

CONNECT_TIMEOUT_S = 0.5
RESPONSE_TIMEOUT_S = 2.0
PAUSE_S = 0.25
TILLS = 2
MAX_ORDERS = 5000


@dataclass
class Client:
    address: str
    port: int
    tls: SSLContext | None = None
    access_key: str = ""
    new_socket: Callable = socket.socket

    def send(self, method, path, body=None, *, key=None, timeout_s=20.0):
        """Send one request; return the status and the JSON, or status 0 if there was no response."""
        headers = {"Content-Type": "application/json"} | ({"Idempotency-Key": key} if key else {})
        headers |= {"Authorization": f"Bearer {self.access_key}"} if self.access_key else {}
        with closing(HTTPConnection(self.address, self.port)) as connection:
            try:
                connection.sock = self.new_socket()
                connection.sock.settimeout(CONNECT_TIMEOUT_S)
                connection.sock.connect((self.address, self.port))
                connection.sock.settimeout(timeout_s)
                if self.tls:
                    connection.sock = self.tls.wrap_socket(connection.sock, server_hostname=self.address)
                connection.request(method, path, body and json.dumps(body), headers)
                response = connection.getresponse()
                return response.status, json.loads(response.read() or "{}")
            except (OSError, HTTPException) as error:
                return 0, {"code": repr(error)}

    def call(self, method, path, body=None, **options):
        """Return the first response that decides the request."""
        key = str(uuid4()) if method == "POST" else None

        def attempt():
            status, found = self.send(method, path, body, key=key, **options)
            return 0 < status < 500 and "KEY_IN_USE" not in found.get("code", "") and (status, found)

        return until(attempt, f"{method} {path} is decided")

    def is_ready(self):
        return self.send("GET", "/readyz")[1].get("status") == "ready"

    def new_product(self, quantity=TILLS * MAX_ORDERS):
        _, product = self.call("POST", "/products", {"sku": uuid4().hex, "name": "Mouse", "price": "29.99"})
        assert self.call("PUT", f"/stocks/{product['product_id']}", {"quantity": quantity})[0] in {200, 201}
        return product["product_id"]

    def order(self, product_id, **options):
        return self.call("POST", "/orders", one_unit_of(product_id), **options)


def one_unit_of(product_id):
    return {"items": [{"product_id": product_id, "quantity": 1}]}


class Sales:
    """The acknowledged orders of a new product, and how long each took, retries included."""

    def __init__(self, client, pause_s=PAUSE_S):
        self.client, self.product_id, self._pause_s = client, client.new_product(), pause_s
        self.orders, self.durations_s = [], []

    @contextmanager
    def running(self):
        stop = threading.Event()
        with ThreadPoolExecutor(TILLS) as pool:
            tills = [pool.submit(self._sell, stop) for _ in range(TILLS)]
            try:
                self.wait_for(TILLS)
                yield self
            finally:
                stop.set()
                for till in tills:
                    till.result()

    def _sell(self, stop):
        while len(self.orders) < MAX_ORDERS and not stop.wait(self._pause_s):
            started_s = time.monotonic()
            status, order = self.client.order(self.product_id, timeout_s=RESPONSE_TIMEOUT_S)
            assert status == 201, order
            self.durations_s.append(time.monotonic() - started_s)
            self.orders.append(order["order_id"])

    def wait_for(self, more):
        wanted = len(self.orders) + more
        until(lambda: len(self.orders) >= wanted, f"{more} more orders are placed")

    def check(self, client):
        """Assert that this client finds every order, and that each took exactly one unit."""
        assert {client.call("GET", f"/orders/{order}")[1]["status"] for order in self.orders} == {"CONFIRMED"}
        reserved = client.call("GET", f"/stocks/{self.product_id}")[1]["reserved"]
        assert reserved == len(self.orders) == len(set(self.orders))
