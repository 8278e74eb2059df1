"""The shop of `compose/shop.yml`, set up as the page *Deploy* says: HTTPS by Caddy, phones that sign in by a link.

Needs a container engine with the images `STORE_IMAGE`, `CASSANDRA_IMAGE` and `PROXY_IMAGE`, Compose, Chromium, and the
ports 80 and 443 of loopback. Where `caddy:2` can't be pulled, `.ci/caddy/Dockerfile` makes an image out of Debian's
package.
"""

from __future__ import annotations

import json
import os
import shutil
import ssl
import subprocess
import urllib.error
import urllib.request
from contextlib import closing, contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import docker
import pytest
from cryptography import x509
from cryptography.hazmat.primitives.hashes import SHA256
from docker.errors import DockerException
from selenium.webdriver.common.by import By

from tests.support.browser.browsers import start_chrome
from tests.support.database.containers import CASSANDRA_IMAGE
from tests.support.waiting import eventually, until

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from selenium.webdriver import Chrome


COMPOSE_FILES = Path(__file__).parents[2] / "compose"
SHOP = "https://127.0.0.1"
IMAGES = {
    "STORE_IMAGE": os.environ.get("STORE_IMAGE", "store-manager"),
    "CASSANDRA_IMAGE": CASSANDRA_IMAGE,
    "PROXY_IMAGE": os.environ.get("PROXY_IMAGE", "caddy:2"),
}
PATIENCE_S = 600.0
CALL = """
const [method, path, body, done] = arguments;
const headers = body ? { "Content-Type": "application/json" } : {};
fetch(path, { method, headers, body: body && JSON.stringify(body) })
  .then(async (response) => done([response.status, await response.json()]));
"""


@pytest.fixture(scope="module")
def compose(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[..., str]]:
    """Compose on a copy of the file that publishes its ports on loopback only."""
    try:
        with closing(docker.from_env()) as engine:
            missing = [image for image in IMAGES.values() if not engine.images.list(image)]
    except DockerException:
        pytest.skip("no container engine answers")
    if missing:
        pytest.skip(f"the engine has no image {', '.join(missing)}")
    files = tmp_path_factory.mktemp("shop") / "compose"
    shutil.copytree(COMPOSE_FILES, files, ignore=shutil.ignore_patterns("wheels", ".env"))
    text = (files / "shop.yml").read_text(encoding="utf-8")
    local = text.replace('"80:80", "443:443"', '"127.0.0.1:80:80", "127.0.0.1:443:443"').replace("\nname: shop\n", "\n")
    assert local.count("127.0.0.1:") == 2
    (files / "shop.yml").write_text(local, encoding="utf-8")  # Compose 1, which Debian has, knows no `name`
    has_plugin = subprocess.run(["docker", "compose", "version"], capture_output=True, check=False).returncode == 0
    command = ["docker", "compose"] if has_plugin else ["docker-compose", "--ansi", "never"]
    settings = {**os.environ, **IMAGES, "SHOP_ADDRESS": "127.0.0.1", "COMPOSE_PROJECT_NAME": "store-manager-shop-test"}

    def run(*words: str) -> str:
        whole = [*command, "--file", str(files / "shop.yml"), *words]
        done = subprocess.run(whole, env=settings, capture_output=True, text=True, check=False, timeout=PATIENCE_S)
        assert done.returncode == 0, done.stderr
        return done.stdout

    try:
        yield run
    finally:
        run("down", "--volumes", "--timeout", "20")


@contextmanager
def phone(link: str) -> Iterator[Chrome]:
    """Sign in by a link on a phone that trusts the shop's certificate."""
    page = start_chrome()
    try:
        page.execute_cdp_cmd("Security.setIgnoreCertificateErrors", {"ignore": True})
        metrics = {"width": 390, "height": 844, "deviceScaleFactor": 2, "mobile": True}
        page.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)
        page.set_script_timeout(60)
        page.get(link)
        until(lambda: page.find_elements(By.CSS_SELECTOR, "main button"))
        page.find_element(By.CSS_SELECTOR, "main button").click()
        # A first owner is offered the set-up of a till, with a link past it.
        until(lambda: page.find_elements(By.CSS_SELECTOR, "main a[href*='/counter'], main a[href*='/office']"))
        yield page
    finally:
        page.quit()


def call(page: Chrome, method: str, path: str, body: Any = None) -> tuple[int, Any]:
    """Call the API as the pages do, with the session of this browser."""
    status, answer = page.execute_async_script(CALL, method, path, body)  # type: ignore[no-untyped-call]
    return status, answer


def test_a_shop_opens_by_https_and_a_clerk_sells_by_phone_but_refunds_nothing(compose: Callable[..., str]) -> None:
    compose("up", "--detach", "--no-build", "cassandra", "proxy")
    node = compose("ps", "--quiet", "cassandra").strip()
    with closing(docker.from_env()) as engine:
        state = engine.api
        assert eventually(lambda: state.inspect_container(node)["State"]["Health"]["Status"] == "healthy", PATIENCE_S)
    compose("up", "--detach", "--no-build")
    compose("run", "--rm", "store", "keys", "create", "Marie", "--role", "owner")
    compose("restart", "store")
    link = compose("run", "--rm", "store", "keys", "link", "Marie", "--role", "owner", "--url", SHOP).split()[-1]

    with urllib.request.urlopen("http://127.0.0.1/shop.crt", timeout=60) as certificate:
        served = certificate.read()
    trusted, root = ssl.create_default_context(cadata=served.decode()), x509.load_pem_x509_certificate(served)
    assert root.extensions.get_extension_for_class(x509.NameConstraints).critical
    assert root.fingerprint(SHA256()).hex(":").upper() in compose("run", "--rm", "root-certificate")

    def is_ready() -> bool:
        try:
            with urllib.request.urlopen(f"{SHOP}/readyz", timeout=60, context=trusted) as answer:
                return bool(json.load(answer)["status"] == "ready")
        except urllib.error.HTTPError:
            return False

    assert eventually(is_ready, PATIENCE_S)
    with phone(link) as marie:
        _, product = call(marie, "POST", "/products", {"sku": "MOUSE-7", "name": "Mouse", "price": "29.99"})
        assert call(marie, "PUT", f"/stocks/{product['product_id']}", {"quantity": 5})[0] == 201
        _, invited = call(marie, "POST", "/keys/links", {"name": "Ada", "role": "clerk"})
        assert invited["url"].startswith(f"{SHOP}/sign-in#")
        with phone(invited["url"]) as ada:
            items = [{"product_id": product["product_id"], "quantity": 1}]
            status, order = call(ada, "POST", "/orders", {"items": items})
            assert (status, order["history"][0]["by"]) == (201, "Ada")
            assert call(ada, "POST", f"/orders/{order['order_id']}/payment", {"method": "CARD"})[0] == 200
            refused = call(ada, "DELETE", f"/orders/{order['order_id']}")
            assert (refused[0], refused[1]["code"]) == (403, "OPERATION_NOT_ALLOWED")
        assert call(marie, "DELETE", f"/orders/{order['order_id']}")[0] == 200
