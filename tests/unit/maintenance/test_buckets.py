"""Backups in storages that differ: a mock on loopback demands or refuses what some providers do."""

import base64
import hashlib
import io
import ssl
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

import pytest

from store_manager.maintenance.backups import storages
from store_manager.maintenance.backups.errors import StorageFailed
from store_manager.settings import Settings
from tests.support.hosting.certificates import make_certificate


class Storage(BaseHTTPRequestHandler):
    """Has no bulk deletion. Its server's `checksums` are "demanded", as with Object Lock, or "refused"."""

    def do_PUT(self):
        body, checksum = self.read(), self.headers["x-amz-checksum-sha256"]
        if self.server.checksums == "refused" and checksum:
            return self.respond(501, b"<Error><Code>NotImplemented</Code></Error>")
        if self.server.checksums == "demanded" and checksum != base64.b64encode(hashlib.sha256(body).digest()).decode():
            return self.respond(400, b"<Error><Code>InvalidRequest</Code></Error>")
        if part := parse_qs(urlsplit(self.path).query).get("partNumber"):
            self.server.parts[int(part[0])] = body
        else:
            self.server.files[self.path] = body
        return self.respond(200)

    def do_POST(self):
        self.read()
        path, _, query = self.path.partition("?")
        if query.startswith("uploads"):
            return self.respond(200, b"<Result><UploadId>1</UploadId></Result>")
        if query.startswith("uploadId"):
            self.server.files[path] = b"".join(part for _, part in sorted(self.server.parts.items()))
            return self.respond(200, b"<Result><ETag>1</ETag></Result>")
        return self.respond(400, b"<Error><Code>InvalidArgument</Code></Error>")

    def do_GET(self):
        self.respond(200, self.server.files[self.path])

    def do_DELETE(self):
        self.server.files.pop(self.path, None)
        self.respond(204)

    def read(self):
        return self.rfile.read(int(self.headers["Content-Length"] or 0))

    def respond(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("ETag", "1")
        self.send_header("Last-Modified", self.date_time_string())
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextmanager
def storage(checksums=None, certificate=None):
    """Yield the files of a new storage, and a function that opens its bucket."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Storage) as server:
        server.checksums, server.files, server.parts = checksums, {}, {}
        if certificate:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(certificate)
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        login = {
            "backup_s3_endpoint": f"{'https' if certificate else 'http'}://127.0.0.1:{server.server_port}",
            "backup_s3_access_key_id": "shop",
            "backup_s3_secret_access_key": "secret",
        }
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server.files, lambda **more: storages.Bucket("s3://backups/shop", Settings(**login, **more))
        finally:
            server.shutdown()


@pytest.mark.parametrize("checksums", ["demanded", "refused"])
@pytest.mark.parametrize("size_bytes", [100, 6 << 20], ids=["whole", "in parts"])
def test_a_backup_reaches_a_storage_that_demands_checksums_and_one_that_refuses_them(checksums, size_bytes):
    content = b"x" * size_bytes
    with storage(checksums) as (files, open_bucket):
        open_bucket().put("a.age", io.BytesIO(content))
    assert list(files) == ["/backups/shop/a.age"]
    assert files["/backups/shop/a.age"].count(b"x") == size_bytes


def test_an_old_backup_is_deleted_without_bulk_deletion():
    with storage() as (files, open_bucket):
        files |= {"/backups/shop/old.age": b"1", "/backups/shop/new.age": b"2"}
        open_bucket().delete("old.age")
    assert list(files) == ["/backups/shop/new.age"]


def test_an_untrusted_certificate_is_named_and_an_own_authority_can_be_trusted(tmp_path, monkeypatch):
    monkeypatch.setattr(storages, "MAX_RETRIES", 0)
    make_certificate(tmp_path, "authority")
    with storage(certificate=make_certificate(tmp_path, "storage", signer="authority")) as (files, open_bucket):
        with pytest.raises(StorageFailed, match=r"certificate that is not trusted.*BACKUP_S3_TLS_CA"):
            open_bucket().put("a.age", io.BytesIO(b"x"))
        open_bucket(backup_s3_tls_ca=str(tmp_path / "authority.crt")).put("a.age", io.BytesIO(b"x"))
    assert files == {"/backups/shop/a.age": b"x"}
