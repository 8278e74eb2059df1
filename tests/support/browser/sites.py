"""A store for browsers: its application, the line that leads to it, and calls of its API to prepare a test."""

from __future__ import annotations

import socket
import threading
import time
from contextlib import contextmanager
from functools import partial, partialmethod
from random import randrange

from store_manager.http.contexts import EXTENSION
from store_manager.services.access import keys


class Line:
    """The line between the browser and the store, which a test can cut or slow down."""

    def __init__(self):
        self._app = None
        self._requests = set()
        self.saves_downloads = True
        """The browser caches the static files, and the till gets no service worker. Downloading them for each test
        takes longer than most tests do. Even an empty worker would bypass the browser's cache in memory."""
        self.mend()

    def mend(self):
        self.is_cut = False
        self.is_cut_by = ""
        """The path of the POST, PUT or PATCH whose response is lost, and after which the line is cut."""
        self.delay_s = 0.0
        """The latency of each request."""

    @contextmanager
    def leading_to(self, app):
        """Serve an application. After the block, none of its requests runs any more."""
        self._app = app
        yield
        self._app = None
        for thread in list(self._requests):
            thread.join()
        self._requests.clear()

    def __call__(self, environ, start_response):
        self._requests.add(threading.current_thread())  # the server has a thread for each request
        time.sleep(self.delay_s)
        app = self._app
        if self.is_cut or app is None:
            start_response("503 Cut", [])
        elif self.saves_downloads and environ["PATH_INFO"] == "/counter-worker.js":
            start_response("404 Not Found", [])
            return []
        elif self.saves_downloads and environ["PATH_INFO"].startswith("/static/"):
            return app(environ, partial(_start_cacheable, start_response))
        else:
            response = app(environ, start_response)
            is_preview = "preview=true" in environ["QUERY_STRING"]
            is_write = environ["REQUEST_METHOD"] in {"POST", "PUT", "PATCH"} and not is_preview
            if not is_write or environ["PATH_INFO"] != self.is_cut_by:
                return response
            self.is_cut = True
        environ["werkzeug.socket"].shutdown(socket.SHUT_RDWR)
        return []


def _start_cacheable(start_response, status, headers, *more):
    others = [header for header in headers if header[0] != "Cache-Control"]
    return start_response(status, [*others, ("Cache-Control", "max-age=3600")], *more)


class Site:
    """The store has no access keys until `sign_in`."""

    def __init__(self, app, line, address):
        self.app, self.line, self.address = app, line, address
        self._headers = {}
        self._former_keys = set()

    def call(self, method, path, json=None, **headers):
        """Call the API as an owner, assert success, and return the JSON. `If_Match=` sends `If-Match`."""
        headers = self._headers | {name.replace("_", "-"): value for name, value in headers.items()}
        response = self.app.test_client().open(path, method=method, json=json, headers=headers)
        assert response.status_code < 300, response.text
        return response.json if response.is_json and response.data else None

    get = partialmethod(call, "GET")
    post = partialmethod(call, "POST")
    put = partialmethod(call, "PUT")
    patch = partialmethod(call, "PATCH")
    delete = partialmethod(call, "DELETE")

    def product(self, quantity=10, **fields):
        """Create a product with a new name, SKU and barcode. A quantity of None leaves it uncounted."""
        word = unique_word()
        body = {"sku": word.upper(), "barcode": unique_barcode(), "name": f"Tea {word}", "price": "4.35"}
        product = self.post("/products", body | fields)
        if quantity is not None and product.get("tracked") is not False:
            self.put(f"/stocks/{product['product_id']}", {"quantity": quantity})
        return product

    def sign_in(self, role, name, **limit):
        """Make the store ask for keys until the test ends, and return the secret of a new session."""
        if not self._headers:
            self._former_keys = {key.key_id for key in keys.list_all()}
            self._headers = {"Authorization": f"Bearer {keys.create(unique_word(), 'owner').secret}"}
        session = keys.sign_in(keys.create_link(name, role, **limit).key.key_id, hours=1)
        self.app.extensions[EXTENSION].keys.read()
        return session.secret

    def remove_keys(self):
        """Open the store again."""
        if self._headers:
            for key in keys.list_all():
                if key.key_id not in self._former_keys:
                    keys.remove(key)
        self._headers = {}
        held = self.app.extensions[EXTENSION].keys
        held.hold([])
        held.are_needed = False


def unique_word():
    return f"w{randrange(16**9):09x}"


def unique_barcode():
    """Return a valid EAN-13 outside the range of scale labels."""
    digits = f"4{randrange(10**11):011}"
    return digits + str(-sum(int(digit) * (1, 3)[place % 2] for place, digit in enumerate(digits)) % 10)
