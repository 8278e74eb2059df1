"""The errors of operations on a cluster. Each message says what is wrong and what to do."""

from __future__ import annotations

from store_manager.errors import StoreError


class ManagementError(StoreError):
    """A node's management interface (JMX) can't be used, or a call to it failed."""

    code = "MANAGEMENT_ERROR"


class ManagementSilent(ManagementError):
    """No management interface responds at this address."""

    code = "MANAGEMENT_SILENT"


class MaintenanceFailed(StoreError):
    """A repair or a change of replication failed; the nodes and keyspaces before it are done."""

    code = "UPKEEP_FAILED"


class StatusRefused(StoreError):
    """CASSANDRA_USERNAME may not read the status of the nodes."""

    code = "STATUS_REFUSED"
