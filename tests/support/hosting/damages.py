"""What a failing disk or a power cut does to files."""

import shutil


def flip(path, random):
    content = bytearray(path.read_bytes())
    content[random.randrange(len(content.rstrip(b"\0")) or 1)] ^= 1 << random.randrange(8)
    path.write_bytes(content)


def cut(path, random):
    content = path.read_bytes()
    path.write_bytes(content[: random.randrange(len(content.rstrip(b"\0")) or 1)])


def empty(path, _random=None):
    if path.is_dir():
        shutil.rmtree(path)
        path.mkdir()
    else:
        path.write_bytes(b"")


def lose(path, _random=None):
    shutil.rmtree(path) if path.is_dir() else path.unlink()


DAMAGES = (flip, cut, empty, lose)


def list_sections(segment):
    """Return where each write of a segment of the commit log starts, and then where the last one ends."""
    content, starts = segment.read_bytes(), [20]
    while end := int.from_bytes(content[starts[-1] : starts[-1] + 4]):
        starts.append(end)
    return starts


def overwrite(path, start, content):
    with path.open("r+b") as file:
        file.seek(start)
        file.write(content)


def cut_power(node):
    """Tear the last write of a killed node, and lose the header of its spare segment."""
    *_, active, spare = sorted((node / "commitlog").iterdir())
    *_, start, end = list_sections(active)
    overwrite(active, (start + end) // 2, bytes(end - start))
    overwrite(spare, 0, bytes(100))
