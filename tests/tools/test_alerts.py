"""The files of `compose/monitoring`, as Prometheus' own tool judges them."""

import json
import re
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
FILES = ROOT / "compose" / "monitoring"
DURATION = "store_http_request_duration_seconds"
CASES = {
    "StoreDown": ("store_readable", "1x20", "0x20"),
    "StoreNotWritable": ("store_writable", "1x20", "0.5x20"),
    "StoreErrors": (DURATION + '_count{status="503"}', "0+5x20", "0+20x20"),
    "StoreSlow": (DURATION + '_bucket{le="1.0"}', "0+995x20", "0+980x20"),
    "StoreServerDown": ('up{job="store-manager"}', "1x20", "0x20"),
    "StoreNodeDown": ('store_node_up{node="a"}', "1x20", "0x20"),
    "StoreNodeUnsafe": ('store_node_unsafe_setting{node="a",setting="commitlog_sync"}', "_x20", "1x20"),
    "StoreClocksDiffer": ('store_node_clock_skew_seconds{node="a"}', "0.1x20", "-2x20"),
    "StoreRepairOverdue": ("store_repairs_overdue", "0x20", "1x20"),
    "StoreDiskNearlyFull": ("store_disk_nearly_full", "0x20", "1x20"),
    "StoreBackupOverdue": ("store_backup_overdue", "0x20", "1x20"),
}
"""For each alert a series, with its values in a healthy store and with the fault."""
TRAFFIC = {DURATION + end: "0+1000x20" for end in ('_count{status="200"}', '_bucket{le="2.5"}', '_bucket{le="+Inf"}')}


def promtool(*arguments):
    done = subprocess.run(["promtool", *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_each_fault_fires_its_alert_and_no_other(tmp_path):
    assert re.findall(r"alert: (\w+)", (FILES / "alerts.yml").read_text()) == list(CASES)
    tests = []
    for fault in (None, *CASES):
        series = TRAFFIC | {name: bad if alert == fault else good for alert, (name, good, bad) in CASES.items()}
        firing = {
            "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
            "eval_time": "20m",
            "exp_samples": [{"labels": f'{{alertname="{fault}"}}', "value": 1}] if fault else [],
        }
        given = [{"series": name, "values": values} for name, values in series.items()]
        tests.append({"interval": "1m", "input_series": given, "promql_expr_test": [firing]})
    (tmp_path / "tests.yml").write_text(json.dumps({"rule_files": [str(FILES / "alerts.yml")], "tests": tests}))
    promtool("test", "rules", tmp_path / "tests.yml")


def test_the_scrape_example_and_the_queries_of_the_dashboard_are_valid(tmp_path):
    promtool("check", "config", "--syntax-only", FILES / "prometheus.yml", FILES / "three-machines.yml")
    panels = json.loads((FILES / "dashboard.json").read_text())["panels"]
    rules = [
        {"record": f"{one['refId']}{panel['id']}", "expr": one["expr"]} for panel in panels for one in panel["targets"]
    ]
    (tmp_path / "rules.yml").write_text(json.dumps({"groups": [{"name": "dashboard", "rules": rules}]}))
    promtool("check", "rules", tmp_path / "rules.yml")


@pytest.mark.parametrize("name", ["alerts.yml", "dashboard.json"])
def test_only_metrics_of_the_store_are_used(name):
    known = re.findall(r"^\| `(store_\w+)`", (ROOT / "docs/how-to/monitor.md").read_text(), re.MULTILINE)
    assert set(re.findall(r"(store_\w+?)(?:_bucket|_count)?\b", (FILES / name).read_text())) <= set(known)
