"""The store reports unsafe settings of its nodes, and the age of its last backup."""

from dataclasses import replace
from datetime import timedelta

import pytest
from structlog.testing import capture_logs

from store_manager import clocks
from store_manager.app import create_app
from store_manager.database import connections, node_settings
from store_manager.services.system import backup_records


def test_a_setting_that_breaks_a_rule_is_named_with_its_node(database, settings, monkeypatch):
    client = create_app(settings, database).test_client()
    assert "store_node_unsafe_setting{" not in client.get("/metrics").text
    monkeypatch.setitem(node_settings.RULES, "commitlog_sync", (("group",), "it differs"))  # the node is shared
    health = client.get("/health").json
    node = health["nodes"][0]["address"]
    warning = f"Node {node} has `commitlog_sync: batch`, so it differs: set it to `group` in cassandra.yaml"
    assert (health["status"], warning in health["reasons"]) == ("degraded", True)
    metrics = client.get("/metrics").text.splitlines()
    assert f'store_node_unsafe_setting{{node="{node}",setting="commitlog_sync"}} 1.0' in metrics
    assert {f'store_node_up{{node="{node}"}} 1.0', "store_writable 1.0", "store_repairs_overdue 0.0"} <= set(metrics)
    with capture_logs() as logged:
        connections._log_state(database, settings)
    assert warning in [one.get("reason") for one in logged]


@pytest.mark.parametrize(("hours", "is_overdue"), [(40, True), (2, False)])
def test_the_age_of_the_last_backup_is_shown(database, settings, hours, is_overdue):
    client = create_app(replace(settings, backup_alarm_hours=36), database).test_client()
    backup_records.record_backup(clocks.now() - timedelta(hours=hours))
    health = client.get("/health").json
    metrics = dict(line.rsplit(" ", 1) for line in client.get("/metrics").text.splitlines())
    assert health["backup_age_s"] // 3600 == float(metrics["store_backup_age_seconds"]) // 3600 == hours
    assert any("backup" in one for one in health["reasons"]) == float(metrics["store_backup_overdue"]) == is_overdue


def test_a_backup_on_the_disk_of_the_data_is_marked(database, settings, tmp_path):
    client = create_app(replace(settings, disk_alarm_path=str(tmp_path)), database).test_client()
    (beside := tmp_path / "backup").touch()
    for file, is_marked in ((str(beside), True), ("/dev/null", False), ("s3://shop/backup", False)):
        backup_records.record_backup(clocks.now(), file)
        assert client.get("/health").json["backup_on_data_disk"] is is_marked
