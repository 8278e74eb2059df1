"""The keyspace that the DAOs use. A cache is kept by keyspace, because one process may open several stores in turn."""

from cassandra.cqlengine.connection import get_session


def current_keyspace() -> str:
    """Return the name of the keyspace."""
    return str(get_session().keyspace)
