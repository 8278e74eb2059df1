"""A mock of S3 on loopback, which demands or refuses what some providers do."""

import base64
import hashlib
import re
import ssl
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

from store_manager.maintenance.backups import storages
from store_manager.settings import Settings

ADDRESS = "s3://backups/shop"
CAP_REACHED = 403, b"<Error><Code>AccessDenied</Code><Message>The day&apos;s cap is used up.</Message></Error>"


class Storage(BaseHTTPRequestHandler):
    """Has no bulk deletion. Its server's `checksums` are "demanded", as with Object Lock, or "refused".

    Its server's `refusals` have a status and a text for "upload", "download" or "delete".
    """

    def do_PUT(self):
        body, checksum = self.read(), self.headers["x-amz-checksum-sha256"]
        if refusal := self.server.refusals.get("upload"):
            return self.respond(*refusal)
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
        if "list-type" in self.path:
            return self.respond(200, self.list_files())
        if refusal := self.server.refusals.get("download"):
            return self.respond(*refusal)
        content = self.server.files[self.path]
        if part := re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers["Range"] or ""):
            return self.respond(
                206, content[int(part[1]) : int(part[2]) + 1], f"bytes {part[1]}-{part[2]}/{len(content)}"
            )
        return self.respond(200, content)

    def do_HEAD(self):
        self.do_GET()

    def do_DELETE(self):
        if refusal := self.server.refusals.get("delete"):
            return self.respond(*refusal)
        self.server.files.pop(self.path, None)
        return self.respond(204)

    def list_files(self):
        entry = "<Contents><Key>{}</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
        entries = "".join(entry.format(path.removeprefix("/backups/")) for path in self.server.files)
        return f"<ListBucketResult>{entries}</ListBucketResult>".encode()

    def read(self):
        return self.rfile.read(int(self.headers["Content-Length"] or 0))

    def respond(self, status, body=b"", content_range=None):
        self.send_response(status)
        if content_range:
            self.send_header("Content-Range", content_range)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("ETag", "1")
        self.send_header("Last-Modified", self.date_time_string())
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextmanager
def storage(checksums=None, certificate=None):
    """Yield the server of a new storage, with its `files`, its settings (`login`), and `open_bucket`."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Storage) as server:
        server.checksums, server.files, server.parts = checksums, {}, {}
        server.refusals = {}
        if certificate:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(certificate)
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        server.login = {
            "backup_s3_endpoint": f"{'https' if certificate else 'http'}://127.0.0.1:{server.server_port}",
            "backup_s3_access_key_id": "shop",
            "backup_s3_secret_access_key": "secret",
        }
        server.open_bucket = lambda **more: storages.Bucket(ADDRESS, Settings(**server.login, **more))
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
