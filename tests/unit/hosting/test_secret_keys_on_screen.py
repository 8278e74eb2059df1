"""A secret key stands only on the terminal's second screen, which is erased."""

import os
import pty
import re
import select
import subprocess
import sys

import pytest

from store_manager.maintenance.backups import encryption
from store_manager.utils.prompts import TO_FIRST_SCREEN, TO_SECOND_SCREEN
from tests.support.plugins.skips import needs_linux

pytestmark = [needs_linux, pytest.mark.slow]

SECRET, PUBLIC = encryption.create_key()
RESTORE = "from store_manager.maintenance.backups import restore_dialog as d; print(len(d.read_key(None)), 'typed')"
NEW_KEY = (
    "from store_manager.hosting.system import key_handover as k; from store_manager.settings import Settings; "
    "print(k.hand_over(Settings()), 'typed')"
)
TIMEOUT_S = 120


class Terminal:
    """A program on a terminal, and all that it has sent to the screen."""

    def __init__(self, script, folder, kind="xterm"):
        self._screen, end = pty.openpty()
        streams = dict.fromkeys(("stdin", "stdout", "stderr"), end)
        environment = os.environ | {"TERM": kind}
        self._program = subprocess.Popen(
            [sys.executable, "-c", script], cwd=folder, env=environment, start_new_session=True, **streams
        )
        os.close(end)
        self.sent, self._read_until = "", 0

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._program.kill()
        self._program.wait()
        os.close(self._screen)

    def read(self, text):
        while text not in self.sent[self._read_until :]:
            assert select.select([self._screen], [], [], TIMEOUT_S)[0], self.sent
            self.sent += os.read(self._screen, 4096).decode()
        self._read_until = self.sent.index(text, self._read_until) + len(text)

    def answer(self, question, typed):
        self.read(question)
        os.write(self._screen, f"{typed}\n".encode())

    @property
    def remaining(self):
        """What stays on the screen or in its scrollback."""
        return re.sub(f"{re.escape(TO_SECOND_SCREEN)}.*?{re.escape(TO_FIRST_SCREEN)}", "", self.sent, flags=re.DOTALL)


@pytest.mark.parametrize(("kind", "is_seen"), [("xterm", True), ("dumb", False)])
def test_a_restore_shows_the_typed_key_only_where_it_can_erase_it(tmp_path, kind, is_seen):
    with Terminal(RESTORE, tmp_path, kind) as terminal:
        terminal.answer("secret key:", SECRET)
        terminal.read("74 typed")
    assert (SECRET in terminal.sent, SECRET in terminal.remaining) == (is_seen, False)


def test_a_new_key_is_erased_before_its_copy_is_asked_for(tmp_path):
    with Terminal(NEW_KEY, tmp_path) as terminal:
        terminal.answer("Press Enter", "")
        secret = re.search(r"AGE-SECRET-KEY-\w+", terminal.sent)[0]
        terminal.read(TO_FIRST_SCREEN)
        terminal.answer("skips this", secret)
        terminal.read("typed")
    assert str(encryption.parse_secret_keys(secret.encode())[0].to_public()) in terminal.remaining
    assert secret not in terminal.remaining


def test_no_new_key_goes_into_a_pipe(tmp_path):
    done = subprocess.run([sys.executable, "-c", NEW_KEY], cwd=tmp_path, input=b"", capture_output=True, check=False)
    assert (done.stdout, b"A log could keep the secret key" in done.stderr) == (b"", True)
