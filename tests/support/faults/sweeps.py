"""Plays the trials of one case, and holds each to the rules. No case states an expected value.

ANSWER  After a success and recovery, all is done. After "nothing was changed", nothing is.
TORN    After an unknown outcome and recovery, the store is as before the request, or as after it.
RETRY   After the same request with the same key, the store and the answer are as after one request.
HASTY   The same holds if the retry comes before recovery. This is tried after a timeout.

Each comparison includes the audit, which finds nothing in an undisturbed run.
"""

from collections import Counter
from copy import copy
from dataclasses import dataclass

from store_manager.database.statements import Kind
from tests.support.effect_operations import ROUTES, prepare
from tests.support.faults import half_states
from tests.support.faults.cases import CASES, OPERATIONS, Special
from tests.support.faults.views import Viewer, list_differences
from tests.support.faults.wires import Fault

REQUESTED, RECOVERED, LANDED, RETRIED, RECOVERED_AGAIN = 3, 6, 7, 8, 11
"""The minutes of a trial's steps."""

SUCCESS, UNKNOWN, UNCHANGED = "success", "OUTCOME_UNKNOWN", "DATABASE_UNAVAILABLE"
MAX_LINES = 8


@dataclass
class Trial:
    title: str
    breaches: dict[str, list[str]]
    """The differences, by the rule that they break."""

    def __str__(self):
        lines = [f"  {rule} {line}" for rule, found in self.breaches.items() for line in found[:MAX_LINES]]
        return "\n".join([self.title, *lines])


def sweep(server, name, faults):
    """Return a trial for each of these faults at each write of a case."""
    with server.new_shop() as shop:
        case = _PreparedCase(server, name, shop)
        return [
            case.play(fault, at)
            for at, write in enumerate(case.writes, 1)
            for fault in faults
            if fault is not Fault.LATE or server.tables.split(write)[0] is Kind.CONDITIONAL
        ]


def assert_no_breach(trials):
    assert not (broken := [str(trial) for trial in trials if trial.breaches]), "\n".join(["", *broken])


def _answer_of(response):
    if response.status_code >= 400:
        return response.json["code"]
    if response.status_code == 202 and response.json.get("status") == "BOOKING":  # a stocktake asks for a repeat
        return UNKNOWN
    if response.status_code != 207:
        return SUCCESS
    has_batches_left = response.json.get("left")  # an undo that has run out of time
    is_open = has_batches_left or any("unknown" in one.values() for one in response.json["lines"])
    return UNKNOWN if is_open else SUCCESS


class _PreparedCase:
    """A request, the store that it meets, and what that store shows before and after an undisturbed run."""

    def __init__(self, server, name, shop):
        self._server, self._name, self._client = server, name, shop.client
        self._operation = OPERATIONS[name.partition("-")[0]]
        self._call = Special(**vars(prepare(CASES[name], shop)[0]))
        assert ROUTES.match(self._call.url.partition("?")[0])[0] == self._operation.path
        self._cookies, self._settled = copy(shop.client._cookies), {}
        self._start = server.recover(server.tables.state, REQUESTED - 1)
        self._viewer = Viewer(server, self._start, self._call.probe)
        self._before = self._viewer.view(self._start)

        server.restart(self._start, REQUESTED)
        response = self._send()
        self._answer, self.writes = _answer_of(response), server.wire.writes
        self._done, self._after = self._settle(server.tables.state, RECOVERED)
        assert self._answer == (self._call.refused or SUCCESS), response.text
        assert self._answer != SUCCESS or self._before != self._after, "the request has no visible effect"
        findings = [shown for shown in self._before + self._after if shown[0] == "audit"]
        assert not findings, findings

    def play(self, fault, at):
        server = self._server
        server.restart(self._start, REQUESTED)
        server.wire.plan(fault, at)
        response = self._send()
        answer, left = UNKNOWN if fault is Fault.KILL else _answer_of(response), server.tables.state
        hit = server.tables.split(self.writes[at - 1])[1]
        assert server.tables.split(server.wire.writes[-1])[1] == hit, "the request is not repeatable"
        server.wire.plan()

        state, view = self._settle(left, RECOVERED)
        if fault is Fault.LATE:
            server.restart(state, RECOVERED)
            server.tables.execute(self.writes[at - 1])
            state, view = self._settle(server.tables.state, LANDED)
        if answer == self._answer:
            found = {"ANSWER": self._compare("ANSWER", view, self._after)}
        elif answer == UNCHANGED:
            found = {"ANSWER": self._compare("UNCHANGED", view, self._before)}
        elif answer == UNKNOWN:
            found = {"TORN": self._compare("TORN", view, self._before, self._after)}
        else:
            found = {"ANSWER": [response.text]}
        if answer != self._answer:
            wanted = [self._after]
            if answer == UNKNOWN and not self._operation.is_keyed:  # nothing tells a retry from a second request
                wanted.append(self._retry(self._done))
            found["RETRY"] = self._compare("RETRY", self._retry(state), *wanted)
            if fault is Fault.TIMEOUT:
                found["HASTY"] = self._compare("RETRY", self._retry(left), *wanted)
        title = f"{self._name}: {fault} at write {at} of {len(self.writes)} ({', '.join(hit)}), answer {answer}"
        return Trial(title, {rule: lines for rule, lines in found.items() if lines})

    def _compare(self, rule, view, *wanted):
        """Return the differences from the nearest of the wanted views."""
        return min((half_states.drop_allowed(self._name, rule, list_differences(view, one)) for one in wanted), key=len)

    def _send(self, key="the-first-key-of-a-trial"):
        call, self._client._cookies = self._call, copy(self._cookies)
        content = {"data" if isinstance(call.body, bytes) else "json": call.body}
        headers = ({"Idempotency-Key": key} if self._operation.is_keyed else {}) | call.headers
        return self._client.open(call.url, method=self._operation.method, headers=headers, **content)

    def _retry(self, state):
        self._server.restart(state, RETRIED)
        answer = _answer_of(self._send())
        if answer == "IDEMPOTENCY_KEY_SPENT" and not self._call.keeps_key:
            answer = _answer_of(self._send("the-second-key-of-a-trial"))
        view = self._settle(self._server.tables.state, RECOVERED_AGAIN)[1]
        is_wrong = self._operation.is_keyed and answer != self._answer
        return view + Counter([("response", ".code", answer)]) if is_wrong else view

    def _settle(self, state, minute):
        """Return the state after recovery, and its view. Several faults leave the same state."""
        key = frozenset(state.items()), minute
        if key not in self._settled:
            recovered = self._server.recover(state, minute)
            self._settled[key] = recovered, self._viewer.view(recovered)
        return self._settled[key]
