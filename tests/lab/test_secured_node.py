"""The store on a node that requires certificates and passwords, for CQL and for its management interface."""

from __future__ import annotations

import json
import os
import re
import socket
import ssl
import subprocess
import sys
import time
import urllib.request
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from store_manager.database.connections import open_database
from store_manager.errors import DatabaseUnavailable
from store_manager.hosting.lab.clusters import Cluster
from store_manager.hosting.node import processes
from store_manager.hosting.node.nodes import CQL_PORT
from store_manager.settings import Settings
from tests.support.database import java_options
from tests.support.database.cassandra_fixtures import LAB
from tests.support.hosting import cluster_commands
from tests.support.hosting.certificates import make_certificate
from tests.support.programs import needs
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.node.nodes import Node

pytestmark = needs("openssl")

ROOT = Path(__file__).parent.parent.parent
HOST = "127.0.0.1"
NETWORK = "127.0.76"
ADDRESS, SILENT = f"{NETWORK}.1", f"{NETWORK}.9"
PATIENCE_S = 120.0
PASSWORD = "correct horse"
MANAGEMENT_PASSWORD = "battery-staple"
COMMAND = [sys.executable, "-c", cluster_commands.SCRIPT]


@dataclass(frozen=True)
class Secured:
    """What is needed to be let in."""

    certificates: Path
    environment: dict[str, str]

    def settings(self, user: str, password: str) -> Settings:
        return Settings(
            cassandra_hosts=(ADDRESS,),
            cassandra_keyspace="secured",
            cassandra_replication_factor=1,
            cassandra_tls=True,
            cassandra_tls_ca=str(self.certificates / "ca.crt"),
            cassandra_tls_cert=str(self.certificates / "service.pem"),
            cassandra_username=user,
            cassandra_password=password,
        )


@pytest.fixture(scope="module")
def secured(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Secured]:
    """A node of the lab that nobody is let into without a known certificate and a password."""
    made = tmp_path_factory.mktemp("secured")
    for name in ("ca", "stranger"):
        make_certificate(made, name)
    make_certificate(made, "node", ADDRESS, signer="ca")
    make_certificate(made, "service", signer="ca")
    make_certificate(made, "strange-service", signer="stranger")
    (made / "password").write_text(f"{PASSWORD}\n")
    cluster = Cluster(LAB, 1, name="test-secured", network=NETWORK, owned=True)
    cluster.destroy()
    [node] = cluster.nodes
    node.write_files()
    java, jars = cluster._prepare([node])
    secure(node, made)
    options = [*java_options.NO_SYSTEM_FLUSH, *java_options.QUICK_LOGIN, *open_management(node, made)]
    process = processes.spawn([str(java), *options, *node.command(java, jars)[1:]], node.console_path, os.getpid())
    environment = {
        "CASSANDRA_HOSTS": ADDRESS,
        "CASSANDRA_KEYSPACE": "secured",
        "CASSANDRA_REPLICATION_FACTOR": "1",
        "CASSANDRA_TLS": "true",
        "CASSANDRA_TLS_CA": str(made / "ca.crt"),
        "CASSANDRA_TLS_CERT": str(made / "service.pem"),
        "CASSANDRA_USERNAME": "store",
        "CASSANDRA_PASSWORD_FILE": str(made / "password"),
        "CASSANDRA_JMX_HOSTS": f"{ADDRESS}:{node.jmx_port}",
        "CASSANDRA_JMX_USERNAME": "repairs",
        "CASSANDRA_JMX_PASSWORD": MANAGEMENT_PASSWORD,
    }
    try:
        found = Secured(made, environment)
        make_role(found, node)
        yield found
    finally:
        processes.kill(process)
        processes.wait_until_ended(process, PATIENCE_S)
        cluster.destroy()


def secure(node: Node, certificates: Path) -> None:
    """Let the node ask its clients for certificates and passwords."""
    file = node.directory / "conf" / "cassandra.yaml"
    client_encryption = {
        "enabled": True,
        "optional": False,
        "require_client_auth": True,
        "ssl_context_factory": {"class_name": "org.apache.cassandra.security.PEMBasedSslContextFactory"},
        "keystore": str(certificates / "node.pem"),
        "truststore": str(certificates / "ca.crt"),
    }
    asked = {"authenticator": "PasswordAuthenticator", "authorizer": "CassandraAuthorizer"}
    settings = json.loads(file.read_text()) | asked | {"client_encryption_options": client_encryption}
    file.write_text(json.dumps(settings))


def open_management(node: Node, certificates: Path) -> list[str]:
    """Return what `cassandra-env.sh` tells Java where `LOCAL_JMX` is no: open to other machines, for one user."""
    users = certificates / "jmxremote.password"
    users.write_text(f"repairs {MANAGEMENT_PASSWORD}\n")
    users.chmod(0o400)
    return [
        f"-Dcassandra.jmx.remote.port={node.jmx_port}",
        f"-Dcom.sun.management.jmxremote.rmi.port={node.jmx_port}",
        "-Dcom.sun.management.jmxremote.authenticate=true",
        f"-Dcom.sun.management.jmxremote.password.file={users}",
        f"-Djava.rmi.server.hostname={ADDRESS}",
    ]


def make_role(secured: Secured, node: Node) -> None:
    """Make the service's own user, as Cassandra's first superuser, once the node lets that in."""
    end_s = time.monotonic() + PATIENCE_S
    while True:
        try:
            database = open_database(secured.settings("cassandra", "cassandra"))
        except DatabaseUnavailable:
            assert time.monotonic() < end_s, node.log_tail()
            time.sleep(0.5)
        else:
            break
    database.raw.execute(f"CREATE ROLE store WITH LOGIN = true AND PASSWORD = '{PASSWORD}'")
    database.raw.execute("GRANT CREATE ON ALL KEYSPACES TO store")
    database.close()


def grant_status(secured: Secured) -> None:
    """Let the service's user read the status of the nodes."""
    database = open_database(secured.settings("cassandra", "cassandra"))
    database.raw.execute("GRANT SELECT ON KEYSPACE system_views TO store")
    database.close()


def run(secured: Secured, *verb: str, **changes: str) -> subprocess.CompletedProcess[str]:
    environment = os.environ | secured.environment | changes
    return subprocess.run([*COMMAND, *verb], env=environment, capture_output=True, text=True, check=False, timeout=120)


@pytest.fixture(scope="module")
def stocked(secured: Secured) -> Secured:
    """The node, with the tables of a store and a few products."""
    for verb in (("schema", "sync"), ("schema", "check"), ("sample",)):
        ran = run(secured, *verb)
        assert ran.returncode == 0, ran.stderr
    return secured


def test_the_store_works_on_a_node_that_requires_a_certificate_and_a_password(stocked: Secured) -> None:
    audit = run(stocked, "audit")
    assert audit.returncode == 0, audit.stdout + audit.stderr


def test_the_status_of_the_nodes_needs_a_grant(secured: Secured) -> None:
    refused = run(secured, "cluster", "status")
    assert refused.returncode == 1
    assert "GRANT SELECT ON KEYSPACE system_views" in refused.stderr
    grant_status(secured)
    until(lambda: f"UN  {ADDRESS}" in run(secured, "cluster", "status").stdout)  # grants are cached


def test_the_health_check_of_containers_works_on_such_a_node(secured: Secured) -> None:
    [check] = re.findall(r"- (exec 3<>.*)", (ROOT / "compose" / "services.yml").read_text(encoding="utf-8"))

    def is_healthy(address: str) -> bool:
        command = check.replace("$$", "$").replace(HOST, address)  # Compose takes $$ for a $
        return subprocess.run(["bash", "-c", command], check=False).returncode == 0

    with socket.create_server((SILENT, CQL_PORT)):
        assert (is_healthy(secured.settings("", "").cassandra_hosts[0]), is_healthy(SILENT)) == (True, False)


@pytest.mark.parametrize(
    ("changes", "said"),
    [
        ({"CASSANDRA_PASSWORD_FILE": "", "CASSANDRA_PASSWORD": "wrong horse"}, "refuses the user or password"),
        ({"CASSANDRA_TLS_CA": "stranger.crt"}, "unable to get local issuer certificate"),
        ({"CASSANDRA_TLS_CERT": "strange-service.pem"}, "TLS"),
        ({"CASSANDRA_TLS": "false", "CASSANDRA_TLS_CA": "", "CASSANDRA_TLS_CERT": ""}, ADDRESS),
    ],
    ids=["another password", "another signer of the node's", "another signer of the service's", "no TLS"],
)
def test_a_failed_authentication_is_one_sentence_without_the_password(
    secured: Secured, changes: dict[str, str], said: str
) -> None:
    files = {
        name: str(secured.certificates / value) if ".pem" in value or ".crt" in value else value
        for name, value in changes.items()
    }
    refused = run(secured, "schema", "plan", **files)
    assert refused.returncode != 0
    assert said in refused.stderr
    assert len(refused.stderr.strip().splitlines()) == 1, refused.stderr
    assert "horse" not in refused.stderr + refused.stdout


@pytest.mark.usefixtures("stocked")
def test_the_service_serves_https_and_traces_a_product_on_such_a_node(secured: Secured) -> None:
    make_certificate(secured.certificates, "api", HOST)
    certificate, key = (secured.certificates / f"api.{end}" for end in ("crt", "key"))
    database = open_database(secured.settings("cassandra", "cassandra"))
    database.raw.execute("GRANT SELECT ON KEYSPACE system_traces TO store")
    database.close()
    with socket.create_server((HOST, 0)) as free:
        port = free.getsockname()[1]
    changes = {"HTTP_HOST": HOST, "HTTP_PORT": str(port), "HTTP_TLS_CERT": str(certificate), "HTTP_TLS_KEY": str(key)}
    process = subprocess.Popen([*COMMAND, "serve"], env=os.environ | secured.environment | changes)
    trusting = ssl.create_default_context(cafile=certificate)

    def get(path: str) -> Any:
        try:
            with urllib.request.urlopen(f"https://{HOST}:{port}{path}", context=trusting) as response:
                return json.load(response)
        except OSError:
            return None

    try:
        until(lambda: get("/readyz") or process.poll() is not None)
        product = until(lambda: get("/products?limit=1"))["products"][0]["product_id"]
        until(lambda: (get(f"/cluster/trace/{product}") or {}).get("events"), "the service may read what was traced")
    finally:
        process.terminate()
        process.wait(PATIENCE_S)


def test_the_management_interface_requires_a_password(secured: Secured) -> None:
    grant_status(secured)
    until(lambda: ADDRESS in run(secured, "cluster", "healing").stdout)  # grants are cached
    refused = run(secured, "cluster", "healing", CASSANDRA_JMX_PASSWORD="wrong-staple")
    assert refused.returncode == 1
    assert "refuses the user or password" in refused.stderr
    assert len(refused.stderr.strip().splitlines()) == 1, refused.stderr
    assert "staple" not in refused.stderr + refused.stdout
