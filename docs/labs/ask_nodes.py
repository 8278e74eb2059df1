"""Asks each node for what it alone knows: which rows its own files hold, and which nodes it takes for dead.

CQL can't tell that, because a coordinator fetches a missing row from another node. So this uses the nodes' management
interface (JMX), as Cassandra's `nodetool flush`, `nodetool getsstables` and `nodetool status` do.
"""

from __future__ import annotations

from contextlib import closing
from typing import TYPE_CHECKING

import click

from store_manager import logs
from store_manager.database import connections
from store_manager.errors import StoreError
from store_manager.maintenance.cluster import management
from store_manager.maintenance.cluster.management import Endpoint
from store_manager.models import Product
from store_manager.services.ring.topology import read_ring
from store_manager.settings import load

if TYPE_CHECKING:
    from uuid import UUID

TABLE = Product.column_family_name(include_keyspace=False)


@click.group(help=__doc__)
def main() -> None:
    """Keep the driver from reporting each node that a lab has stopped."""
    logs.configure("CRITICAL", "console")


@main.command()
@click.argument("product_ids", nargs=-1, required=True, type=click.UUID)
def copies(product_ids: tuple[UUID, ...]) -> None:
    """Print the token of each product, and whether each node has its row. All nodes must be up."""
    settings = load()
    keyspace = settings.cassandra_keyspace
    with closing(connections.connect(settings)) as database:
        ring = read_ring(database.raw, keyspace)
        names = {row.product_id: row.name for row in Product.objects.filter(product_id__in=product_ids)}
    tokens = {product_id: ring.locate(product_id.bytes).token for product_id in product_ids}
    with management.connect([Endpoint.parse(host) for host in settings.cassandra_jmx_hosts]) as nodes:
        for node in nodes:
            node.flush(keyspace, TABLE)
        print_row("product", "token", [f"node {number}" for number in range(1, len(nodes) + 1)])
        for product_id in sorted(tokens, key=tokens.__getitem__):
            cells = ["yes" if node.has_partition(keyspace, TABLE, str(product_id)) else "-" for node in nodes]
            print_row(names.get(product_id, "unknown"), str(tokens[product_id]), cells)


def print_row(name: str, token: str, cells: list[str]) -> None:
    """Print one line of the table of `copies`."""
    print(f"{name:<8} {token:>20}", *(f"{cell:>7}" for cell in cells))


@main.command()
@click.argument("number", type=click.IntRange(1))
def is_down(number: int) -> None:
    """Succeed if all other nodes take this node for dead. If it still runs, it must take them for dead, too."""
    settings = load()
    addresses = dict(zip(map(Endpoint.parse, settings.cassandra_jmx_hosts), settings.cassandra_hosts, strict=True))
    if number > len(addresses):
        raise click.BadParameter(f"CASSANDRA_HOSTS has only {len(addresses)} nodes", param_hint="NUMBER")
    suspect = settings.cassandra_hosts[number - 1]
    with management.connect(list(addresses), require_all=False) as nodes:
        for node in nodes:
            observer = addresses[node.endpoint]
            expected = set(addresses.values()) - {suspect} if observer == suspect else {suspect}
            if alive := expected - node.list_unreachable():
                raise SystemExit(f"{observer} still takes {', '.join(sorted(alive))} for alive")


if __name__ == "__main__":
    try:
        main()
    except StoreError as error:
        raise SystemExit(f"Error: {error}") from error
