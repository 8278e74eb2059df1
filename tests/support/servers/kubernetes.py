"""A real Kubernetes API server on loopback, without nodes or controllers, and a stand-in for its kubelet."""

import base64
import json
import os
import re
import secrets
import socket
import subprocess
import sys
import tempfile
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from tests.support.hosting.cluster_commands import ROOT, SCRIPT
from tests.support.programs import find_program
from tests.support.waiting import eventually

VERSION, ETCD_VERSION = "1.34.3", "3.4.16"
HOST = "127.0.0.1"


def find_free_ports(count):
    with ExitStack() as stack:
        return [stack.enter_context(socket.create_server((HOST, 0))).getsockname()[1] for _ in range(count)]


@dataclass(frozen=True)
class Operator:
    """Types commands in a folder. Its `kubectl` knows only the drill's API server."""

    folder: Path
    environment: dict

    def attempt(self, script):
        command = ["bash", "-e", "-o", "pipefail", "-c", script]
        return subprocess.run(
            command, cwd=self.folder, env=self.environment, input="", capture_output=True, text=True, check=False
        )

    def run(self, script):
        """Return the output. A warning fails too, because that is how the server objects to the pods of a workload."""
        done = self.attempt(script)
        assert (done.returncode, done.stderr) == (0, ""), f"{script}\n{done.stderr}"
        return done.stdout

    def get(self, what):
        return json.loads(self.run(f"kubectl get {what} -o json"))

    def complete(self, job):
        """Report a job as complete, as its controller would."""
        at = "2027-01-01T00:00:00Z"
        conditions = [{"type": kind, "status": "True"} for kind in ("SuccessCriteriaMet", "Complete")]
        status = json.dumps({"status": {"startTime": at, "completionTime": at, "conditions": conditions}})
        self.run(f"kubectl patch job {job} --subresource=status --type=merge --patch '{status}'")


@contextmanager
def _running(command, log_path):
    with log_path.open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        try:
            yield process
        finally:
            process.kill()


@contextmanager
def api_server(folder):
    """Yield the environment in which `kubectl` reaches a new API server, whose data are in this folder."""
    etcd = find_program("etcd", f"etcd={ETCD_VERSION}")
    server = find_program("kube-apiserver", f"kubernetes-server={VERSION}")
    kubectl = find_program("kubectl", f"kubernetes-client={VERSION}")
    clients, peers, port = find_free_ports(3)
    token, signing_key = secrets.token_hex(16), folder / "signing.key"
    (folder / "tokens.csv").write_text(f"{token},operator,1,system:masters\n")
    form = serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()
    signing_key.write_bytes(ec.generate_private_key(ec.SECP256R1()).private_bytes(*form))
    etcd_url, peer_url = f"http://{HOST}:{clients}", f"http://{HOST}:{peers}"
    etcd_command = [
        *(etcd, f"--data-dir={folder}/etcd", f"--listen-client-urls={etcd_url}", f"--advertise-client-urls={etcd_url}"),
        *(f"--listen-peer-urls={peer_url}", f"--initial-advertise-peer-urls={peer_url}"),
        f"--initial-cluster=default={peer_url}",
    ]
    server_command = [
        *(server, f"--etcd-servers={etcd_url}", f"--cert-dir={folder}", f"--secure-port={port}"),
        *(f"--bind-address={HOST}", f"--advertise-address={HOST}", "--endpoint-reconciler-type=none"),
        *(f"--token-auth-file={folder}/tokens.csv", "--authorization-mode=RBAC"),
        *(f"--service-account-key-file={signing_key}", f"--service-account-signing-key-file={signing_key}"),
        *(f"--service-account-issuer=https://{HOST}", "--service-cluster-ip-range=10.96.0.0/24"),
    ]
    environment = {
        "PATH": f"{Path(kubectl).parent}:{os.environ['PATH']}",
        "HOME": str(folder),
        "KUBECONFIG": str(folder / "kubeconfig"),
    }
    operator = Operator(folder, environment)

    def is_ready():
        assert process.poll() is None, (folder / "server.log").read_text()[-3000:]
        return operator.attempt("kubectl get --raw /readyz").returncode == 0

    with _running(etcd_command, folder / "etcd.log"), _running(server_command, folder / "server.log") as process:
        assert eventually((folder / "apiserver.crt").exists), (folder / "server.log").read_text()[-3000:]
        operator.run(f"""
            kubectl config set-cluster drill --server=https://{HOST}:{port} --certificate-authority=apiserver.crt
            kubectl config set-credentials operator --token={token}
            kubectl config set-context drill --cluster=drill --user=operator
            kubectl config use-context drill
        """)
        assert eventually(is_ready), (folder / "server.log").read_text()[-3000:]
        yield environment


def _read_values(operator, kind, reference):
    """Return the entries of a ConfigMap or a Secret. Only an optional one may be missing."""
    ignore = "--ignore-not-found" if reference.get("optional") else ""
    found = operator.run(f"kubectl get {kind} {reference['name']} {ignore} -o json")
    values = json.loads(found)["data"] if found else {}
    return {name: base64.b64decode(text).decode() if kind == "secret" else text for name, text in values.items()}


def _read_environment(operator, container):
    environment = {}
    for source in container["envFrom"]:
        [(field, reference)] = source.items()
        environment |= _read_values(operator, field.removesuffix("Ref").lower(), reference)
    for variable in container["env"]:
        if "value" in variable:
            environment[variable["name"]] = variable["value"]
        else:
            reference = variable["valueFrom"]["secretKeyRef"]
            if values := _read_values(operator, "secret", reference):
                environment[variable["name"]] = values[reference["key"]]
    return environment


def _mount_secrets(operator, pod, folder):
    """Write the pod's Secrets into a folder. Return the real path for each path in the container."""
    volumes = {volume["name"]: volume["secret"] for volume in pod["volumes"] if "secret" in volume}
    paths = {}
    for mount in pod["containers"][0]["volumeMounts"]:
        if secret := volumes.get(mount["name"]):
            for name, text in _read_values(operator, "secret", {"name": secret["secretName"]}).items():
                (folder / name).write_text(text)
                paths[f"{mount['mountPath']}/{name}"] = str(folder / name)
    return paths


@contextmanager
def container(operator, workload, *arguments, code=ROOT):
    """Yield the process of a workload's container, or of other `arguments` in it, once the server has admitted its pod.

    It has only the pod's environment. It must leave its working folder empty, because that is read-only in a pod.
    """
    pod = operator.get(workload)["spec"]["template"]["spec"]
    manifest = json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "trial"}, "spec": pod})
    operator.run(f"kubectl create --dry-run=server -f - <<'END'\n{manifest}\nEND")
    [declared] = pod["containers"]
    environment = _read_environment(operator, declared)
    with tempfile.TemporaryDirectory() as working, tempfile.TemporaryDirectory() as mounted:
        paths = _mount_secrets(operator, pod, Path(mounted))
        given = arguments or declared.get("args", ["serve"])
        expanded = [re.sub(r"\$\((\w+)\)", lambda name: environment[name[1]], one) for one in given]
        command = [sys.executable, "-c", SCRIPT, *(paths.get(one, one) for one in expanded)]
        environment |= {"PYTHONPATH": str(code), "HOME": working}
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        with subprocess.Popen(command, cwd=working, env=environment, stdin=subprocess.DEVNULL, **output) as process:
            try:
                yield process
            finally:
                process.terminate()
        assert list(Path(working).iterdir()) == []


def run_container(operator, workload, *arguments, code=ROOT):
    """Run a container to its end, and return its log."""
    with container(operator, workload, *arguments, code=code) as process:
        log, _ = process.communicate()
    assert process.returncode == 0, log
    return log
