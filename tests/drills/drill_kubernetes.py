"""The overlays and commands of the manual, and those of 1.4.0, on a real API server under the `restricted` profile.

No pod runs. The containers' commands run as processes, with the environment that the API server has for them.
"""

import json
import re
import shutil
import subprocess
import sys
import textwrap
import urllib.error
import urllib.request
from contextlib import closing, contextmanager
from functools import partial

import pytest
import yaml

from store_manager.database.connections import open_database
from store_manager.maintenance.backups import encryption
from store_manager.settings import format_value
from tests.support.database.cassandra_fixtures import settings_for
from tests.support.hosting.cluster_commands import ROOT, SCRIPT
from tests.support.plugins.seeds import unique_suffix
from tests.support.servers import kubernetes, s3_server
from tests.support.servers.kubernetes import container, run_container
from tests.support.waiting import PATIENCE_S, until

RELEASE_1_4, LAST_RELEASE = "6ec018a6", "d3fcba5d"
PAGE = ROOT / "docs/how-to/kubernetes.md"
APPLY = "kubectl apply --validate=strict -k compose/kubernetes/my-shop"
SERVERS = "deployment/store-manager"
PULL_SECRET = {
    "apiVersion": "batch/v1",
    "kind": "Job",
    "metadata": {"name": "store-manager-schema"},
    "spec": {"template": {"spec": {"imagePullSecrets": [{"name": "registry"}]}}},
}
PATCHES = [
    {"patch": json.dumps(PULL_SECRET)},
    {
        "target": {"kind": "Job", "name": "store-manager-schema"},
        "patch": json.dumps([{"op": "replace", "path": "/spec/backoffLimit", "value": 3}]),
    },
]
"""Both ways in which an overlay names the job."""


def find_block(page, words):
    """Return the one block of code on a page that has these words."""
    blocks = re.findall(r"^ *```\w+\n(.*?)^ *```", page.read_text(), re.DOTALL | re.MULTILINE)
    [block] = [one for one in blocks if words in one]
    return textwrap.dedent(block)


def read_overlay(page=PAGE):
    return yaml.safe_load(find_block(page, "resources: [../base]"))


def list_settings(overlay):
    return overlay["configMapGenerator"][0]["literals"]


def set_values(overlay, **values):
    present = dict(line.split("=", 1) for line in list_settings(overlay))
    list_settings(overlay)[:] = [f"{name}={value}" for name, value in (present | values).items()]


def check_out(operator, overlay, code=ROOT):
    """Give the operator the files of a version, and an overlay."""
    folder = operator.folder / "compose/kubernetes"
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(code / "compose/kubernetes", folder, ignore=shutil.ignore_patterns("my-shop"))
    (folder / "my-shop").mkdir()
    (folder / "my-shop/kustomization.yaml").write_text(yaml.safe_dump(overlay))


def apply(operator, overlay, code=ROOT):
    """Apply an overlay, and return the names of the jobs that this has created."""
    check_out(operator, overlay, code)
    return re.findall(r"^job\.batch/(\S+) created", operator.run(APPLY), re.MULTILINE)


def describe_pod(operator, workload):
    [declared] = operator.get(workload)["spec"]["template"]["spec"]["containers"]
    return declared["image"], declared["envFrom"]


def export(commit, folder):
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True, check=True).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    return folder


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    """Give a folder with the files of 1.4.0, whose job has a fixed name."""
    return export(RELEASE_1_4, tmp_path_factory.mktemp("released"))


@pytest.fixture(scope="module")
def api_server(tmp_path_factory):
    with kubernetes.api_server(tmp_path_factory.mktemp("api-server")) as environment:
        yield environment


@pytest.fixture
def operator(api_server, tmp_path):
    """Give an operator in a new namespace, which has what Kubernetes and cass-operator would create."""
    operator, namespace = kubernetes.Operator(tmp_path, api_server), f"shop-{unique_suffix()}"
    operator.run(f"""
        kubectl create namespace {namespace}
        kubectl label namespace {namespace} pod-security.kubernetes.io/{{enforce,warn}}=restricted
        kubectl config set-context --current --namespace={namespace}
        kubectl create serviceaccount default
        kubectl create secret generic store-superuser --from-literal=username=store --from-literal=password=secret
    """)
    return operator


def test_the_server_objects_to_a_pod_that_is_not_restricted_and_to_an_unknown_field(operator):
    for path, complaint in (("/spec/template/spec/hostPID", "restricted"), ("/spec/replica", "unknown field")):
        patch = json.dumps([{"op": "add", "path": path, "value": True}])
        with pytest.raises(AssertionError, match=complaint):
            apply(operator, read_overlay() | {"patches": [{"target": {"kind": "Deployment"}, "patch": patch}]})


def test_each_change_gets_a_job_of_its_own_while_the_earlier_ones_exist(operator):
    overlay = read_overlay()
    [first] = apply(operator, overlay)
    assert apply(operator, overlay) == []
    assert "ttlSecondsAfterFinished" not in operator.get(f"job/{first}")["spec"], "a GitOps tool would recreate it"

    overlay["images"][0]["newTag"] = "2"
    [second] = apply(operator, overlay)
    assert describe_pod(operator, f"job/{second}")[0] == "registry.example/store-manager:2"
    set_values(overlay, CASSANDRA_HOSTS="corrected")
    [third] = apply(operator, overlay)
    assert describe_pod(operator, f"job/{third}") == describe_pod(operator, SERVERS)
    overlay["patches"] = PATCHES
    [fourth] = apply(operator, overlay)
    patched = operator.get(f"job/{fourth}")["spec"]
    assert (patched["backoffLimit"], patched["template"]["spec"]["imagePullSecrets"]) == (3, [{"name": "registry"}])

    assert apply(operator, read_overlay()) == [], "the way back finds its job"
    assert operator.run(find_block(PAGE, "kubectl delete jobs")).count("deleted") == 4
    assert apply(operator, overlay) == [fourth]
    assert len(operator.get("services --selector app.kubernetes.io/name=store-manager")["items"]) == 1


def test_a_server_side_apply_as_by_a_gitops_tool_creates_a_job_only_for_a_change(operator):
    overlay = read_overlay() | {"components": ["../maintenance"]}
    jobs = []
    for tag in ("1", "1", "2"):
        overlay["images"][0]["newTag"] = tag
        check_out(operator, overlay)
        operator.run(f"{APPLY} --server-side")
        jobs.append({job["metadata"]["uid"] for job in operator.get("jobs")["items"]})
    assert jobs[0] == jobs[1] < jobs[2]


def test_an_overlay_with_a_prefix_and_a_job_of_its_own_gets_only_the_schema_job_renamed(operator):
    overlay = read_overlay() | {"namePrefix": "north-", "components": ["../maintenance"]}
    overlay["resources"].append("seed.yaml")
    overlay["configMapGenerator"].append({"name": "seed", "literals": ["FILE=products.csv"]})
    check_out(operator, overlay)
    operator.run("""
        cd compose/kubernetes
        sed 's/store-manager-schema/seed/' base/schema.yaml >my-shop/seed.yaml
    """)
    operator.run(APPLY)
    own, schema = (job["metadata"]["name"] for job in operator.get("jobs")["items"])
    assert own == "north-seed"
    assert re.fullmatch(r"north-store-manager-schema-\w{10}", schema)


def test_the_overlay_of_the_manual_applies_over_an_installation_of_1_4_whose_job_exists(operator, released):
    old_overlay = read_overlay(released / "docs/how-to/kubernetes.md") | {"patches": PATCHES}
    assert apply(operator, old_overlay, released) == ["store-manager-schema"]
    overlay = read_overlay() | {"patches": PATCHES}
    overlay["images"][0]["newTag"] = "2"
    [job] = apply(operator, overlay)
    assert describe_pod(operator, f"job/{job}") == describe_pod(operator, SERVERS)
    assert describe_pod(operator, SERVERS)[0] == "registry.example/store-manager:2"


def test_an_overlay_of_1_4_keeps_its_job_and_its_commands(operator, released):
    overlay = read_overlay(released / "docs/how-to/kubernetes.md") | {"patches": PATCHES}
    apply(operator, overlay, released)
    assert apply(operator, overlay) == []
    assert operator.get("job/store-manager-schema")["spec"]["ttlSecondsAfterFinished"] == 300
    operator.run("kubectl delete job store-manager-schema")  # as Kubernetes does after that time

    overlay["images"][0]["newTag"] = "2"
    check_out(operator, overlay)
    commands = find_block(released / "docs/how-to/upgrade-an-older-version.md", "kubectl scale")
    *until_applied, wait, delete = commands.splitlines()
    operator.run("\n".join(until_applied))
    [declared] = operator.get("job/store-manager-schema")["spec"]["template"]["spec"]["containers"]
    assert declared["args"] == ["schema", "sync", "--servers-stopped"]
    operator.complete("store-manager-schema")
    operator.run(f"{wait}\n{delete}")
    assert apply(operator, overlay) == ["store-manager-schema"]
    assert operator.get(SERVERS)["spec"]["replicas"] == 3


def call(port, path, key="", body=None):
    """Return the status of a request to a server, or None if it does not listen."""
    headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body and json.dumps(body).encode(), headers)
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE_S) as response:
            return response.status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return None


@contextmanager
def server(operator, port, awaited="/readyz", code=ROOT):
    """Yield the process of a server of the Deployment, once it responds to a probe."""
    with container(operator, SERVERS, code=code) as process:
        until(lambda: call(port, awaited) == 200 or process.poll() is not None)
        assert process.poll() is None, process.stdout.read()
        yield process


@pytest.fixture
def connection(cassandra):
    """Give the settings for a new keyspace. Keyspaces whose names begin like its name are dropped afterwards."""
    settings, keyspace = settings_for(cassandra, replicas=1), f"kubernetes_{unique_suffix()}"
    yield {
        "CASSANDRA_HOSTS": format_value(settings.cassandra_hosts),
        "CASSANDRA_PORT": settings.cassandra_port,
        "CASSANDRA_DATACENTER": settings.cassandra_datacenter,
        "CASSANDRA_REPLICATION_FACTOR": 1,
        "CASSANDRA_KEYSPACE": keyspace,
    }
    with closing(open_database(settings)) as database:
        for name in [one for one in database.cluster.metadata.keyspaces if one.startswith(keyspace)]:
            database.raw.execute(f"DROP KEYSPACE {name}", timeout=PATIENCE_S)


@pytest.fixture
def storage(tmp_path):
    with s3_server.s3_server(tmp_path / "s3") as storage:
        yield storage


def add_maintenance(operator, overlay, storage):
    """Follow the manual's steps for backups, and leave the backup's secret key in shop.key."""
    secret_key, public_key = encryption.create_key()
    encryption.write_key_file(operator.folder / "shop.key", secret_key, public_key)
    command = find_block(PAGE, "generic store-manager-bucket")
    operator.run(command.replace("…", s3_server.ACCESS_KEY, 1).replace("…", s3_server.SECRET))
    overlay["components"] = ["../maintenance"]
    list_settings(overlay).extend(yaml.safe_load(find_block(PAGE, "- BACKUP_TO=")))
    set_values(overlay, BACKUP_TO=storage.address, BACKUP_S3_ENDPOINT=storage.endpoint, BACKUP_PUBLIC_KEYS=public_key)


def run_scheduled(operator, kind):
    """Run a job of a CronJob, and return its log."""
    name = f"{kind}-{unique_suffix()}"
    operator.run(f"kubectl create job {name} --from=cronjob/store-manager-{kind}")
    return run_container(operator, f"job/{name}")


def restore(operator, keyspace):
    commands = find_block(PAGE, "cronjob/store-manager-restore").replace("shop_restored", keyspace)
    *until_created, wait, _logs, delete = commands.splitlines()
    operator.run("\n".join(until_created))
    assert "timed out" in operator.attempt(wait.replace("12h", "1s")).stderr, "it waits while the job runs"
    log = run_container(operator, "job/restore")
    operator.complete("restore")
    operator.run(f"{wait}\n{delete}")
    return log


def test_a_server_of_the_last_release_is_ready_until_the_upgrade_is_finished(operator, connection, tmp_path_factory):
    last_release = export(LAST_RELEASE, tmp_path_factory.mktemp("last-release"))
    overlay, [port] = read_overlay(last_release / "docs/how-to/kubernetes.md"), kubernetes.find_free_ports(1)
    set_values(overlay, **connection, HTTP_HOST="127.0.0.1", HTTP_PORT=port)
    [job] = apply(operator, overlay, last_release)
    run_container(operator, f"job/{job}", code=last_release)

    overlay["images"][0]["newTag"] = "next"
    [job] = apply(operator, overlay)
    run_container(operator, f"job/{job}")
    with server(operator, port, code=last_release):
        assert call(port, "/readyz") == 200
        run_container(operator, SERVERS, "audit", "--finish-upgrade")
        until(lambda: call(port, "/readyz") == 503, "the old server is fenced off")
    with server(operator, port):
        assert call(port, "/readyz") == 200


def test_the_containers_serve_back_up_audit_and_restore_and_the_first_key_never_returns(operator, connection, storage):
    generate = f"PYTHONPATH={ROOT} {sys.executable} -c '{SCRIPT}'"
    operator.run(re.sub(r"docker run --rm \S+", generate, find_block(PAGE, "keys generate")))
    key = operator.run(find_block(PAGE, "base64").splitlines()[0])
    assert key.endswith("\n"), "the store has to ignore that"
    overlay, [port] = read_overlay(), kubernetes.find_free_ports(1)
    set_values(overlay, **connection, HTTP_HOST="127.0.0.1", HTTP_PORT=port)
    add_maintenance(operator, overlay, storage)
    [job] = apply(operator, overlay)
    call_with_key = partial(call, port, key=key.strip())

    with server(operator, port, awaited="/livez") as process:  # Kubernetes starts it together with the job
        run_container(operator, f"job/{job}")
        until(lambda: call(port, "/readyz") == 200)
        assert call(port, "/products") == 401
        assert call_with_key("/products", body={"sku": "M-1", "name": "Mouse", "price": "29.99"}) == 201
        process.terminate()
        assert key.strip() not in process.stdout.read()
    with server(operator, port):
        assert call_with_key("/keys") == 200

    assert "Revoked" in run_container(operator, SERVERS, "keys", "revoke", "First key")
    assert "encrypted, verified" in run_scheduled(operator, "backup")
    assert "0 wrong" in run_scheduled(operator, "audit")

    restored = f"{connection['CASSANDRA_KEYSPACE']}_restored"
    assert "verified" in restore(operator, restored)
    set_values(overlay, CASSANDRA_KEYSPACE=restored)
    [job] = apply(operator, overlay)
    assert operator.get(SERVERS)["spec"]["replicas"] == 3
    run_container(operator, f"job/{job}")
    link = find_block(PAGE, "keys link").splitlines()[1].partition("-- store-manager ")[2]
    assert "https://store.example/sign-in#" in run_container(operator, SERVERS, *link.split())
    with server(operator, port):
        assert call_with_key("/products") == 401
    assert restored in run_scheduled(operator, "backup")
