"""The file of a frozen store: JSON, compressed with xz."""

import json
import lzma
from dataclasses import asdict, dataclass
from pathlib import Path

FOLDER = Path(__file__).parent / "stores"


@dataclass(frozen=True)
class FrozenStore:
    """A store whose server has crashed, and what its own release made of it afterwards."""

    name: str
    opened_at: str
    """Shortly after the crash (naive UTC). The release's clock stood there while it recovered and showed the store."""
    schema: list
    rows: dict
    backups: dict
    """The files of the backup folder, in Base64. The newest has the same data as `rows`."""
    ids: dict
    """The ids of what the story has created, by their names there."""
    recovered: list
    """The lines that its `recover` printed: the work that is pending in `rows`."""
    shown: dict
    """The response to each address: JSON, or the text of a document."""
    replayed: list
    """The requests that the release recognised by their idempotency keys, with the status of its response."""
    till: dict | None
    """What a till that sold offline left in its browser, the requests that delivered it, and the booked orders."""

    def save(self):
        text = json.dumps(asdict(self), ensure_ascii=False, indent=1)
        file_of(self.name).write_bytes(lzma.compress(text.encode()))


def file_of(name):
    return FOLDER / f"{name}.json.xz"


def read(name):
    return FrozenStore(**json.loads(lzma.decompress(file_of(name).read_bytes())))
