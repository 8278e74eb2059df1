"""A real S3 server for drills: SeaweedFS on loopback or in a namespace, without telemetry."""

import json
import socket
import subprocess
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass

from obstore.exceptions import BaseError
from obstore.store import S3Store

from tests.support.programs import find_program
from tests.support.waiting import eventually

BUCKET, ACCESS_KEY, SECRET = "backups", "shop", "secret-of-the-drill"
PORTS = [f"-{server}.port{kind}" for server in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")]


@dataclass(frozen=True)
class Storage:
    endpoint: str
    address: str = f"s3://{BUCKET}/shop"

    @property
    def environment(self):
        """The settings that let the store use it, without BACKUP_TO and the public key."""
        return {
            "BACKUP_S3_ENDPOINT": self.endpoint,
            "BACKUP_S3_ACCESS_KEY_ID": ACCESS_KEY,
            "BACKUP_S3_SECRET_ACCESS_KEY": SECRET,
        }

    @property
    def client(self):
        """An obstore client for the files at `address`."""
        login = {"endpoint": self.endpoint, "access_key_id": ACCESS_KEY, "secret_access_key": SECRET}
        options = {"client_options": {"allow_http": True}, "retry_config": {"max_retries": 0}}
        return S3Store(BUCKET, prefix="shop", region="us-east-1", **login, **options)

    def list_names(self):
        return sorted(one["path"] for one in self.client.list().collect())


@contextmanager
def s3_server(folder, host="127.0.0.1"):
    """Yield a `Storage` with an empty bucket, whose data are in this new folder."""
    folder.mkdir(parents=True)
    with ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in PORTS]
    login = {"name": "shop", "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET}], "actions": ["Admin"]}
    (folder / "s3.json").write_text(json.dumps({"identities": [login]}))
    command = [
        *(
            find_program("weed", "seaweedfs"),
            "server",
            "-dir=.",
            f"-ip={host}",
            f"-ip.bind={host}",
            "-master.telemetry=false",
        ),
        *("-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock", "-filer.localSocket=f.sock"),
        *("-master.volumeSizeLimitMB=64", "-volume.max=30", "-master.electionTimeout=1s"),
        *(f"{option}={port}" for option, port in zip(PORTS, ports, strict=True)),
    ]
    storage = Storage(f"http://{host}:{ports[PORTS.index('-s3.port')]}")

    def takes_files():
        assert server.poll() is None, (folder / "log").read_text()[-3000:]
        with suppress(BaseError, OSError):
            storage.client.put("probe", b"x")  # an administrator's first upload creates the bucket
            storage.client.delete("probe")
            return True
        return False

    with (folder / "log").open("w") as log, subprocess.Popen(command, cwd=folder, stdout=log, stderr=log) as server:
        try:
            assert eventually(takes_files), (folder / "log").read_text()[-3000:]
            yield storage
        finally:
            server.kill()
