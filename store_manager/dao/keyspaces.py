"""The keyspace that the DAOs use. A cache is kept by keyspace, because one process may open several stores in turn."""

from cassandra.cqlengine import CQLEngineException
from cassandra.cqlengine.connection import get_session


def find_keyspace() -> str | None:
    """Return the name of the keyspace, or None while this process is not connected."""
    try:
        session = get_session()
    except CQLEngineException:
        return None
    return None if session is None else str(session.keyspace)


def current_keyspace() -> str:
    """Return the name of the keyspace."""
    return str(get_session().keyspace)
