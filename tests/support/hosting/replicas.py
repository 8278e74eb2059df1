"""What one node of a cluster has of the table `products`."""

from contextlib import contextmanager

from cassandra import ConsistencyLevel
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile
from cassandra.policies import WhiteListRoundRobinPolicy
from cassandra.query import SimpleStatement


@contextmanager
def asking_only(node, keyspace):
    """Yield a session whose coordinator is this node. At ONE, a node that is a replica reads only its own copy."""
    profile = ExecutionProfile(WhiteListRoundRobinPolicy([node.address]), request_timeout=30)
    driver = Cluster(
        [node.address],
        execution_profiles={EXEC_PROFILE_DEFAULT: profile},
        protocol_version=5,
        schema_metadata_enabled=False,
    )
    try:
        yield driver.connect(keyspace)
    finally:
        driver.shutdown()


def has_product(session, product_id, level=ConsistencyLevel.ONE):
    query = SimpleStatement("SELECT product_id FROM products WHERE product_id = %s", consistency_level=level)
    return session.execute(query, [product_id]).one() is not None


def list_files_of_products(node, keyspace):
    [directory] = (node.directory / "data" / keyspace).glob("products-*")
    return list(directory.glob("*-big-*"))


def delete_files_of_products(node, keyspace):
    """Let a stopped node lose what it has of the table, as a broken disk does."""
    for file in list_files_of_products(node, keyspace):
        file.unlink()
