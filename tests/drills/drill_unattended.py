"""A shop of `store-manager run` backs up to a real S3 server, loses its node and then its folder, and sells again."""

import io
import random
import shutil
import socket
import subprocess
import sys
import threading
import time
from contextlib import contextmanager, suppress
from dataclasses import replace

import pytest

from store_manager.maintenance.backups import encryption, files, storages
from store_manager.maintenance.backups.errors import StorageFailed
from store_manager.settings import Settings
from tests.support.hosting.run_shops import Shop
from tests.support.servers.s3_server import s3_server
from tests.support.waiting import until

NETWORK = "127.0.63"
pytestmark = pytest.mark.timeout(1200)


@pytest.fixture(scope="module")
def storage(tmp_path_factory):
    with s3_server(tmp_path_factory.mktemp("s3") / "data") as started:
        yield started


@contextmanager
def line_cut_after(limit_bytes, endpoint):
    """Yield another endpoint of the storage, which breaks each connection that has sent this much."""

    def pass_on(source, target, left):
        with suppress(OSError):
            while left > 0 and (data := source.recv(65536)):
                target.sendall(data)
                left -= len(data)
        for one in (source, target):
            with suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
        source.close()

    def accept():
        with suppress(OSError):
            while True:
                client = listener.accept()[0]
                server = socket.create_connection(("127.0.0.1", int(endpoint.rpartition(":")[2])))
                for way in ((client, server, limit_bytes), (server, client, sys.maxsize)):
                    threading.Thread(target=pass_on, args=way, daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=accept, daemon=True).start()
        yield f"http://127.0.0.1:{listener.getsockname()[1]}"
        listener.shutdown(socket.SHUT_RDWR)


def test_a_cut_upload_or_a_refused_login_is_explained_and_harms_no_backup(storage, monkeypatch):
    monkeypatch.setenv("AWS_SESSION_TOKEN", "of-another-program")
    monkeypatch.setenv("AWS_ENDPOINT_URL_S3", f"{storage.endpoint}/of-another-program")
    settings = Settings(**{name.lower(): value for name, value in storage.environment.items()})
    address, content = "s3://backups/faults", random.Random(1).randbytes(12_000_000)
    bucket = storages.Bucket(address, settings)
    bucket.put("a.backup", io.BytesIO(content))
    with line_cut_after(2_000_000, storage.endpoint) as cut:
        for change, message in (
            ({"backup_s3_endpoint": cut}, "connection was cut"),
            ({"backup_s3_endpoint": "http://127.0.0.1:1"}, "does not answer"),
            ({"backup_s3_secret_access_key": "wrong"}, "refused the login"),
            ({"backup_s3_access_key_id": "wrong"}, "refused the login"),
        ):
            for name in ("a.backup", "b.backup"):
                with pytest.raises(StorageFailed, match=message):
                    storages.Bucket(address, replace(settings, **change)).put(name, io.BytesIO(content[::-1]))
    with pytest.raises(StorageFailed, match="refused the login"):
        storages.Bucket(address, replace(settings, backup_s3_secret_access_key="wrong")).list_names()
    with pytest.raises(StorageFailed, match="no such bucket"):
        storages.Bucket("s3://missing", settings).list_names()
    with pytest.raises(StorageFailed, match="no such file"), bucket.reading("b.backup"):
        pass
    with bucket.reading("a.backup") as file:
        file.seek(0)
        assert (bucket.list_names(), file.read() == content) == (["a.backup"], True)


def test_a_shop_outlives_its_node_and_its_folder(storage, tmp_path):
    secret, public = encryption.create_key()
    (key := tmp_path / "shop.key").write_text(secret)
    environment = storage.environment | {"BACKUP_TO": storage.address, "BACKUP_PUBLIC_KEYS": public}
    shop = Shop(tmp_path / "old shop", NETWORK, environment)
    with shop.running():
        until(lambda: (health := shop.get("/health")) and health.json()["backup_file"], "the first backup is made")
        assert shop.get("/health").json()["disk_free_mb"] > 0
        sold = [until(lambda: shop.sell("first"))]
        shop.kill_node()
        killed_s = time.monotonic()
        sold.append(until(lambda: shop.sell("second"), "the store sells again, within two minutes"))
        print(f"The store sold again after {time.monotonic() - killed_s:.0f} s")  # noqa: T201
        status, printed = shop.type("backup", CASSANDRA_HOSTS=f"{NETWORK}.1")
        assert (status, "encrypted, verified" in printed) == (0, True), printed
        for content in (shop.get("/backup").content, bytes(storage.client.get(storage.list_names()[-1]).bytes())):
            subprocess.run(["age", "-d", "-i", key, "-o", tmp_path / "plain"], input=content, check=True)
            assert files.verify(tmp_path / "plain").columns["orders"]
    assert not (shop.folder / ".lab" / "store-1" / "no-sales").exists()
    shutil.rmtree(shop.folder)

    shop = Shop(tmp_path / "new shop", NETWORK, environment)
    status, printed = shop.type("run", "--restore", storage.address)
    assert (status, "--key FILE" in printed, (shop.folder / ".lab" / "store-1").exists()) == (1, True, False)
    with shop.running("--restore", storage.address, "--key", key) as process:
        assert "Audit: 0 wrong" in shop.log.read_text()
        assert {order["order_id"] for order in shop.get("/orders").json()["orders"]} == set(sold)
        until(lambda: shop.sell("third"))
        shop.kill_node()
        with until(lambda: occupy(f"{NETWORK}.1", 7000)):  # the node can't start without its port
            assert process.wait(300) == 1
        assert "is down after 3 restarts" in shop.log.read_text()
    status, printed = shop.type("run", "--restore", storage.address, "--key", key)
    assert (status, "has a shop already" in printed) == (1, True), printed


def occupy(address, port):
    with suppress(OSError):
        return socket.create_server((address, port))
    return None
