"""The page "Change a column", followed on a small table of products."""

import re
import shlex
from contextlib import nullcontext
from functools import partial
from pathlib import Path

from cassandra.cqlengine import columns

from store_manager.cli import schema as cli
from store_manager.models.base import StoreModel
from store_manager.models.exposure import writable
from store_manager.schema import advice, fills, migrations
from store_manager.schema.comparisons import plan
from store_manager.schema.syncs import sync
from tests.support.database.cassandra_fixtures import sync_new_keyspace
from tests.support.database.schemas import new_keyspace, run_cli
from tests.support.documents import find_unsaid, read_blocks

PAGE = Path(__file__).parents[3] / "docs" / "how-to" / "change-a-column.md"


def declare(*lines):
    declared = {"product_id": columns.Integer(partition_key=True), "version": columns.BigInt()}
    for line in ("change_id = columns.UUID()", "state = columns.Text()", *lines):
        exec(line.strip(), {"columns": columns, "writable": writable}, declared)
    return (type("Product", (StoreModel,), {"__table_name__": "products", **declared}),)


def assert_a_fraction_stops_the_fill_until_it_is_rounded(cluster, own, table):
    cluster.raw.execute(f"INSERT INTO {table} (product_id, version, net_weight_g_double) VALUES (4, 1, 85.7)")
    run_cli(own, "new", "Again", "--fill", "products.net_weight_g", "--from", "net_weight_g_double")
    assert "can't hold 85.7 of the row {'product_id': 4}" in run_cli(own, "sync", "--servers-stopped").output
    [migration] = Path("migrations").glob("*_again.py")
    migration.write_text(re.sub(r"return (row\S+)", r"return \1 and round(\1)", migration.read_text()))
    assert run_cli(own, "sync", "--servers-stopped").exit_code == 0
    assert cluster.raw.execute(f"SELECT net_weight_g FROM {table} WHERE product_id = 4").one() == {"net_weight_g": 86}


def test_the_recipes_keep_the_values_and_lead_back_to_the_old_code(settings, cluster, tmp_path, monkeypatch):
    monkeypatch.setattr(migrations, "PACKAGED", ())
    monkeypatch.chdir(tmp_path)
    (tmp_path / "migrations").mkdir()
    blocks = read_blocks(PAGE)
    old = [text for kind, text in blocks if kind == "python"][-1]
    with new_keyspace(settings, cluster) as own:
        table, lines = f"{own.cassandra_keyspace}.products", {}
        monkeypatch.setattr(cli, "_connected", lambda **_: nullcontext((cluster, own)))  # saves time
        sync_new_keyspace(cluster, own, declare(old))
        for values in ("1, 1, null, null", "2, 1, 85, 'ACTIVE'", "3, 1, 85, 'DELETED'"):  # in the order of their tokens
            cluster.raw.execute(f"INSERT INTO {table} (product_id, version, net_weight_g, state) VALUES ({values})")
        for kind, text in blocks:
            if text == old:
                lines.clear()
                for path in tmp_path.glob("migrations/*.py"):
                    path.unlink()
            if kind == "python":
                lines[text.split()[0]] = text
                models = declare(*lines.values())
                monkeypatch.setattr(cli, "plan", partial(plan, models=models))
                monkeypatch.setattr(cli, "sync", partial(sync, models=models))
                monkeypatch.setattr(fills, "MODELS", models)
            for command in re.findall(r"^store-manager schema (.+)", text, re.MULTILINE):
                ran = run_cli(own, *shlex.split(command))
                assert ran.exit_code == 0, ran.output
            if kind == "text":
                assert find_unsaid(text, ran.stdout) is None, ran.stdout
        rows = cluster.raw.execute(f"SELECT net_weight_g, net_weight_g_double, fragile, version FROM {table}")
        assert [tuple(row.values()) for row in rows] == [
            (None, None, False, 2),
            (85, 85.0, False, 4),
            (None, None, None, 1),
        ]
        assert_a_fraction_stops_the_fill_until_it_is_rounded(cluster, own, table)
        monkeypatch.setattr(advice, "MAX_ROWS", 1)
        assert "It may hold values" in run_cli(own, "plan").stdout
