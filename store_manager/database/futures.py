"""A statement that was sent to several nodes fails only when every one of them has failed.

Without this, the driver ends the statement at the first error that it does not retry, even if other nodes are still
working on it.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any

from cassandra import ConsistencyLevel, Unavailable
from cassandra.cluster import NoHostAvailable, ResponseFuture
from cassandra.policies import RetryPolicy
from cassandra.protocol import ErrorMessage

from store_manager.database.failures import is_final, may_succeed_elsewhere

if TYPE_CHECKING:
    from store_manager.database.policies import LastResponses

SINGLE_REPLICA_LEVELS = frozenset({ConsistencyLevel.ONE, ConsistencyLevel.LOCAL_ONE, ConsistencyLevel.ANY})
"""The levels at which a node can respond without any other one."""


class FirstResponseFuture(ResponseFuture):
    """Fails only when every node that was asked has failed."""

    last_responses: LastResponses

    def _set_result(self, host: Any, connection: Any, pool: Any, response: Any) -> None:
        # The driver would record this node, and most errors, only after it has acted on them, and some errors never.
        if host not in self.attempted_hosts:
            self.attempted_hosts.append(host)
        if isinstance(response, Exception):
            self._record_error(host, response)
        elif self.message.consistency_level not in SINGLE_REPLICA_LEVELS:
            self.last_responses.record(host)
        if not self._is_late(connection, pool):
            super()._set_result(host, connection, pool, response)

    def _execute_after_prepare(self, host: Any, connection: Any, pool: Any, response: Any) -> None:
        if isinstance(response, Exception):
            self._record_error(host, response)
        if not self._is_late(connection, pool):
            super()._execute_after_prepare(host, connection, pool, response)

    def _is_late(self, connection: Any, pool: Any) -> bool:
        """Return whether the statement has ended already; then give its connection back.

        Otherwise the driver would retry after a late error, although nobody waits. And a late response could replace
        the paging state that belongs to the rows of the first one.
        """
        if self._event.is_set() and pool:
            pool.return_connection(connection)
        return bool(self._event.is_set())

    def _record_error(self, host: Any, response: Exception) -> None:
        self._errors[host] = response.to_exception() if isinstance(response, ErrorMessage) else response

    def send_request(self, error_no_hosts: bool = True) -> bool:  # noqa: FBT001, FBT002 - as the driver calls it
        """Send to the next node, unless a speculative execution should still wait for the current one."""
        if not error_no_hosts:  # a further node
            has_failed = self._current_host in self._errors
            silence_s = math.inf if has_failed else self.last_responses.silence_s(self._current_host)
            if self._spec_execution_plan.extends_wait(silence_s):
                return False
        return bool(super().send_request(error_no_hosts))

    def _set_final_exception(self, error: Exception) -> None:
        if may_succeed_elsewhere(error) and self._asks_another(error):
            return
        # Keep the errors of all nodes: one may have refused what another one has begun.
        if isinstance(error, Unavailable) or (may_succeed_elsewhere(error) and len(self._errors) > 1):
            error = NoHostAvailable("Every node refused the statement", self._errors)
        if is_final(error) or all(host in self._errors for host in self.attempted_hosts):
            super()._set_final_exception(error)

    def _asks_another(self, refusal: Exception) -> bool:
        """Retry a refusal on another node if the statement allows it; return whether it was retried.

        The driver itself would accept the refusal as final.
        """
        decision, _ = self._retry_policy.on_request_error(
            self.query, None, error=refusal, retry_num=self._query_retries
        )
        if decision != RetryPolicy.RETRY_NEXT_HOST:
            return False
        self._query_retries += 1
        self._retry(reuse_connection=False, consistency_level=None, host=None)
        return True


def await_first_response(future: ResponseFuture, last_responses: LastResponses) -> None:
    """Turn a future of the driver into a `FirstResponseFuture` before it is sent.

    The driver creates its futures itself, but calls a listener at this moment.
    """
    future.__class__ = FirstResponseFuture
    future.last_responses = last_responses
