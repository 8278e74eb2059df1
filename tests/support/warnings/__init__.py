"""Each warning of the store is produced once, and its message is asserted.

`census` finds the warnings in the source. A quick test fails until each of them has a producer in this folder:

    @produces("Warning: DIR is on the store's own disk, so its backups would be lost with it.")
    def backups_on_the_own_disk(tmp_path):
        disk_marker.accept(storages.Folder(tmp_path), click.echo)

A producer takes fixtures as a test does. It prints or logs its warnings, or returns their texts. In a message,
`DIR` stands for the working directory, `ID` for a UUID, and `TIME` for a moment.
For a note of an import, one call of `notes_of` in `imports.py` is enough.
"""

import inspect
import re
from collections.abc import Callable
from dataclasses import dataclass
from importlib import import_module

from structlog.testing import capture_logs

from store_manager import log_sentences

WITHOUT_DATABASE = ("imports", "health", "commands", "nodes", "log_events")
ON_CASSANDRA = ("audit", "tills")
"""The modules of this folder that have producers."""

PLACEHOLDERS = {
    "ID": r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}",
    "TIME": r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d[\d.]*(Z|\+00:00)?",
}


@dataclass(frozen=True)
class Producer:
    """`relayed_by` is the function that says the messages, if it adds no word of its own to "Warning:"."""

    name: str
    function: Callable
    messages: tuple[str, ...]
    relayed_by: Callable | None = None

    def run(self, request):
        """Return each text that the producer returns, prints, or logs as a warning."""
        folder = request.getfixturevalue("tmp_path")
        monkeypatch = request.getfixturevalue("monkeypatch")
        capsys = request.getfixturevalue("capsys")
        fixtures = {name: request.getfixturevalue(name) for name in inspect.signature(self.function).parameters}
        monkeypatch.chdir(folder)
        monkeypatch.setenv("COLUMNS", "1000")
        with capture_logs() as events:
            texts = list(self.function(**fixtures) or ())
        texts += "".join(capsys.readouterr()).splitlines()
        texts += [_describe(event) for event in events if event.pop("log_level") == "warning"]
        return [_with_placeholders(text, folder) for text in texts]


PRODUCERS: dict[str, list[Producer]] = {}


def produces(*messages, relayed_by=None, name=None):
    """Declare a producer of these messages."""

    def declare(function):
        module = function.__module__.rpartition(".")[2]
        PRODUCERS.setdefault(module, []).append(Producer(name or function.__name__, function, messages, relayed_by))
        return function

    return declare


def list_producers(modules):
    for module in modules:
        import_module(f"{__name__}.{module}")
    return [producer for module in modules for producer in PRODUCERS[module]]


def assert_produced(producer, request):
    texts = producer.run(request)
    missing = [message for message in producer.messages if message not in texts]
    assert not missing, "\n".join(["These warnings were not produced:", *missing, "But these texts were:", *texts])


def _describe(event):
    return f"log {event['event']}: {log_sentences.describe(event)}"


def _with_placeholders(text, folder):
    text = text.replace(str(folder), "DIR")
    for placeholder, pattern in PLACEHOLDERS.items():
        text = re.sub(pattern, placeholder, text)
    return text
