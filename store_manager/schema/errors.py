"""The errors of the schema's tools. Each message says what is wrong and what to do.

StoreError
├── SchemaRefused          the Models ask for a change that no statement can make
├── ServersMustStop        a conversion or a new column is not safe while the store is in use
├── SchemaDisagreement     the nodes have different schemas
├── NodeAway               a node does not respond
├── SchemaStepFailed       a step failed, or its outcome is unknown
│   └── StepRefused        Cassandra refused the step, so it changed nothing
├── LockHeld               another process holds the schema lock
├── LockLost               this process no longer holds it
├── MigrationInvalid       a migration file can't be used
├── MigrationChanged       an applied migration file was changed or removed
├── MigrationFailed        a migration stopped before its end
└── ConfirmationMissing    an operator has to confirm something first
"""

from __future__ import annotations

from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, SchemaBehind, StoreError

TRANSIENT_ERRORS = (DatabaseUnavailable, OutcomeUnknown, SchemaBehind)
"""Errors that may be over at the next attempt: no response, or a node that does not know a new table yet."""


class SchemaRefused(StoreError):
    """The Models ask for a change that no statement can make; nothing was run."""

    code = "SCHEMA_REFUSED"


class ServersMustStop(StoreError):
    """The store may be in use, and its data need a conversion or a new column can damage a node; that was not run."""

    code = "SCHEMA_SERVERS_MUST_STOP"


class SchemaDisagreement(StoreError):
    """The nodes have different schemas; no further step was run."""

    code = "SCHEMA_DISAGREEMENT"


class NodeAway(StoreError):
    """A node does not respond and was not left out by `--without`; no further step was run."""

    code = "SCHEMA_NODE_AWAY"


class SchemaStepFailed(StoreError):
    """A step failed, or its outcome is unknown; no further step was run, and a sync may be run again."""

    code = "SCHEMA_STEP_FAILED"


class StepRefused(SchemaStepFailed):
    """Cassandra refused a step, so it changed nothing."""


class LockHeld(StoreError):
    """Another process held the schema lock for longer than this one waits; nothing was run."""

    code = "SCHEMA_LOCK_HELD"


class LockLost(StoreError):
    """The lease on the schema lock is over, or may be soon; no further step was run."""

    code = "SCHEMA_LOCK_LOST"


class MigrationInvalid(StoreError):
    """A migration file can't be read, or asks for a statement that is not allowed."""

    code = "MIGRATION_INVALID"


class MigrationChanged(StoreError):
    """An applied migration file was changed or removed; nothing was run."""

    code = "MIGRATION_CHANGED"


class MigrationFailed(StoreError):
    """A migration stopped before its end; the next sync continues it."""

    code = "MIGRATION_FAILED"


class ConfirmationMissing(StoreError):
    """An operator has to allow or confirm something first; no further step was run.

    Details: the `option` and `name` by which to do so, and the `question` to ask on a terminal.
    """

    code = "SCHEMA_CONFIRMATION_MISSING"
