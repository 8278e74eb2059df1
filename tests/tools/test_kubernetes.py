"""The files for Kubernetes and the workflow of the image, as far as no API server is needed. A drill has the rest."""

import os
import subprocess
import sys
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import MagicMock, Mock

import click
import pytest
import yaml
from click.testing import CliRunner

from store_manager import __version__, clocks
from store_manager.cli import cluster, main
from store_manager.settings import SETTINGS

ROOT = Path(__file__).parents[2]
KUBERNETES = ROOT / "compose" / "kubernetes"


def read(path):
    return list(yaml.safe_load_all((KUBERNETES / path).read_text()))


DEPLOYMENT, SERVICE, *_ = read("base/store.yaml")
SERVER_POD = DEPLOYMENT["spec"]["template"]["spec"]
SCHEMA_POD = read("base/schema.yaml")[0]["spec"]["template"]["spec"]
MAINTENANCE = read("maintenance/pod.yaml")[0]["spec"]["jobTemplate"]["spec"]["template"]
REPAIR_POD = read("maintenance/repair-pod.yaml")[0]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
REPAIR = "repair -full --ignore-unreplicated-keyspaces"
SCHEDULED_PODS = [job["spec"]["jobTemplate"]["spec"]["template"]["spec"] for job in read("maintenance/jobs.yaml")]


@pytest.mark.parametrize("pod", [SCHEMA_POD, *SCHEDULED_PODS], ids=lambda pod: pod["containers"][0]["args"][0])
def test_a_job_uses_only_commands_options_and_settings_that_exist(pod):
    command, arguments = main, list(pod["containers"][0]["args"])
    while isinstance(command, click.Group):
        command = command.get_command(click.Context(command), arguments.pop(0))
    options = {name for parameter in command.params for name in parameter.opts}
    assert {one for one in arguments if one.startswith("--")} <= options
    assert {one for one in arguments if one.startswith("$")} <= {f"$({one.name})" for one in SETTINGS}


@pytest.mark.parametrize("pod", [SCHEMA_POD, MAINTENANCE["spec"]], ids=["schema", "maintenance"])
def test_a_job_is_as_confined_as_a_server_and_logs_in_like_it_but_lacks_the_first_key(pod):
    [server], [job] = SERVER_POD["containers"], pod["containers"]
    for name in ("securityContext", "automountServiceAccountToken", "enableServiceLinks", "volumes"):
        assert pod[name] == SERVER_POD[name]
    for name in ("image", "securityContext", "volumeMounts"):
        assert job[name] == server[name]
    assert job["env"] == [variable for variable in server["env"] if variable["name"] != "STORE_FIRST_KEY"]


def test_a_server_starts_without_the_secret_of_the_first_key():
    variables = {variable["name"]: variable for variable in SERVER_POD["containers"][0]["env"]}
    assert variables["STORE_FIRST_KEY"]["valueFrom"]["secretKeyRef"]["optional"]
    assert variables.keys() <= {one.name for one in SETTINGS if one.secret} | {"CASSANDRA_USERNAME"}


def test_the_service_has_a_label_for_monitors_and_selects_no_pod_of_a_job():
    assert SERVICE["metadata"]["labels"] == {"app.kubernetes.io/name": "store-manager"}
    selector = SERVICE["spec"]["selector"].items()
    assert selector <= DEPLOYMENT["spec"]["template"]["metadata"]["labels"].items()
    assert not selector <= MAINTENANCE["metadata"]["labels"].items()


def test_the_passwords_have_a_replica_on_each_node_from_the_first_start():
    nodes = read("cassandra.yaml")[0]["spec"]
    assert nodes["config"]["cassandra-yaml"]["default_keyspace_rf"] == nodes["size"] == 3


def test_only_the_nodes_and_their_operator_reach_a_port_without_a_password():
    datacenter, policy = read("cassandra.yaml")
    nodes = {"matchLabels": {"cassandra.datastax.com/cluster": datacenter["spec"]["clusterName"]}}
    operator = {"matchLabels": {"app.kubernetes.io/name": "cass-operator"}}

    def list_callers(port):
        rules = [rule for rule in policy["spec"]["ingress"] if "ports" not in rule or {"port": port} in rule["ports"]]
        return [peer.get("podSelector") for rule in rules for peer in rule["from"]]

    assert policy["spec"]["podSelector"] == nodes
    assert (list_callers(7000), list_callers(7199)) == ([nodes], [nodes])
    assert list_callers(8080) == [nodes, operator, operator]
    assert list_callers(9042) == [nodes, {}]


def expand(text, option):
    """Return an argument as Kubernetes passes it on."""
    return text.replace("$(OPTION)", option).replace("$$", "$")


@pytest.mark.parametrize(
    ("nodes", "option", "status", "repairs"),
    [(3, "", 0, f"{REPAIR}\n"), (3, "--paxos-only", 0, f"{REPAIR} --paxos-only\n"), (4, "", 1, "")],
)
def test_a_repair_through_one_node_is_refused_unless_that_node_has_every_row(nodes, option, status, repairs):
    ring = "--  Address\n" + "UN  10.0.0.1\n" * (nodes - 1) + "DN  10.0.0.2"
    nodetool = f'nodetool() {{ if [ "$1" = status ]; then echo "{ring}"; else echo "$@"; fi; }}\n'
    *_, shell, flags, script = REPAIR_POD["initContainers"][1]["args"]
    command = [shell, flags, nodetool + expand(script, option)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (status, repairs)


def test_each_repair_job_may_enter_the_first_node_and_records_the_kind_that_it_has_made(tmp_path, monkeypatch):
    datacenter = read("cassandra.yaml")[0]
    first_node = f"{datacenter['spec']['clusterName']}-{datacenter['metadata']['name']}-default-sts-0"
    _, role, _, *jobs = read("maintenance/repairs.yaml")
    (begin, repair), [record] = REPAIR_POD["initContainers"], REPAIR_POD["containers"]
    assert [repair["args"][1:2]] * 2 == [rule["resourceNames"] for rule in role["rules"]] == [[first_node]] * 2

    monkeypatch.setattr(clocks, "now", lambda: clocks.system_time().replace(tzinfo=None))  # the time of `date`
    monkeypatch.setattr(cluster, "_connected", lambda: nullcontext((MagicMock(), None)))
    monkeypatch.setattr(cluster.repairs, "record", recorded := Mock())
    kinds = {}
    for job in jobs:
        pod = job["spec"]["jobTemplate"]["spec"]["template"]["spec"]
        of_nodetool, of_store = (pod[kind][0]["env"][0]["value"] for kind in ("initContainers", "containers"))
        script = f"{begin['command'][-1]}; echo {expand(record['command'][-1], of_store)}"
        words = subprocess.check_output(["sh", "-ec", script.replace("/tmp/", "./")], cwd=tmp_path, text=True).split()
        assert CliRunner().invoke(main, words[1:]).exit_code == 0
        kinds[of_nodetool] = recorded.call_args.args[0]
    assert kinds == {"": ("full", "paxos"), "--paxos-only": ("paxos",)}


def test_the_component_keeps_as_many_backups_as_the_setting_does_by_default():
    [default] = [one.default for one in SETTINGS if one.name == "BACKUP_KEEP"]
    assert read("maintenance/kustomization.yaml")[0]["configMapGenerator"][0]["literals"] == [f"BACKUP_KEEP={default}"]


def test_the_overlay_of_the_manual_backs_up_into_a_volume():
    manual = (ROOT / "docs/how-to/kubernetes.md").read_text(encoding="utf-8")
    assert "resources: [../base]\n   components: [../maintenance, ../backup-volume]\n" in manual
    [claim], [patch] = read("backup-volume/claim.yaml"), read("backup-volume/pod.yaml")
    pod = patch["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    [defaults] = read("backup-volume/kustomization.yaml")[0]["configMapGenerator"]
    assert pod["volumes"][0]["persistentVolumeClaim"]["claimName"] == claim["metadata"]["name"]
    assert defaults["literals"] == [f"BACKUP_TO={pod['containers'][0]['volumeMounts'][0]['mountPath']}"]
    sources = [source for pod in SCHEDULED_PODS for source in pod["containers"][0]["envFrom"]]
    assert all(source["secretRef"]["optional"] for source in sources if "secretRef" in source)


@pytest.mark.parametrize(
    ("tag", "status", "exported"),
    [(f"v{__version__}", 0, f"IMAGE=ghcr.io/lea/store-manager:{__version__}\n"), (f"v{__version__}1", 1, "")],
)
def test_the_workflow_names_an_image_only_for_the_tag_of_the_version(tmp_path, tag, status, exported):
    steps = yaml.safe_load((ROOT / ".github/workflows/image.yml").read_text())["jobs"]["publish"]["steps"]
    [script] = [step["run"] for step in steps if step.get("name") == "Name the image"]
    (tmp_path / "env").touch()
    environment = {
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        "GITHUB_REF_NAME": tag,
        "GITHUB_REPOSITORY": "Lea/Store-Manager",
        "GITHUB_ENV": str(tmp_path / "env"),
    }
    done = subprocess.run(["bash", "-e", "-c", script], cwd=ROOT, env=environment, capture_output=True, check=False)
    assert (done.returncode, (tmp_path / "env").read_text()) == (status, exported)
