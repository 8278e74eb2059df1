"""Searches all that a store holds."""


def find_tables_with(database, word):
    """Return the tables that have a word in small letters. Cassandra names the tables, and no Model reads them."""
    run, keyspace = database.raw.execute, database.keyspace
    listed = run("SELECT table_name FROM system_schema.tables WHERE keyspace_name = %s", [keyspace])
    rows = {one["table_name"]: list(run(f"SELECT JSON * FROM {keyspace}.{one['table_name']}")) for one in listed}
    return {table for table, found in rows.items() if word in str(found).lower()}
