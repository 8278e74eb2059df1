"""Mails each alarm to the owner once. It does not use the outbox, because the database may be down."""

from __future__ import annotations

import html
import threading
import time
from contextlib import contextmanager
from typing import TYPE_CHECKING
from uuid import uuid4

import structlog

from store_manager import clocks, machine_files
from store_manager.models.mails import Mail
from store_manager.services.mail import messages, outbox, sending, smtp
from store_manager.services.shop import shop
from store_manager.services.system import alarms

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.settings import Settings

INTERVAL_S = 5.0
RETRY_S = 60.0

CALM_S = 3600.0
"""A fault that returns within this time counts as the same one, and gets no second mail."""

log = structlog.get_logger(__name__)


def note_language() -> None:
    """Keep the shop's language for a time without a database."""
    machine_files.LANGUAGE.write_or_log(shop.remembered().language)


@contextmanager
def mailing(settings: Settings) -> Iterator[None]:
    """Mail the alarms in the background, if SMTP is set. Only one process of a machine may do so."""
    stopping, mailer = threading.Event(), Mailer(settings)

    def poll() -> None:
        while not stopping.wait(INTERVAL_S):
            mailer.send_new()

    if settings.store_address and not outbox.list_missing_settings(settings):
        threading.Thread(target=poll, name="alarm-mails", daemon=True).start()
    try:
        yield
    finally:
        stopping.set()


class Mailer:
    """Remembers which alarms were mailed: in notes for the next start, and in memory in case the disk fails."""

    def __init__(self, settings: Settings) -> None:
        self._settings, self._retry_s = settings, time.monotonic()
        mailed = [code for code in alarms.list_codes() if machine_files.ALARM_MAILED.named(code).find() is not None]
        self._last_open_s = dict.fromkeys(mailed, time.monotonic())

    def send_new(self) -> None:
        """Mail the open alarms that were not mailed yet. After a failure, a later call tries again."""
        for alarm in alarms.list_open(self._settings):
            if alarm.code in self._last_open_s or self._send(alarm):
                self._last_open_s[alarm.code] = time.monotonic()
        for code, open_s in list(self._last_open_s.items()):
            if time.monotonic() - open_s > CALM_S:
                del self._last_open_s[code]
                machine_files.ALARM_MAILED.named(code).delete()

    def _send(self, alarm: alarms.Alarm) -> bool:
        if time.monotonic() < self._retry_s:
            return False
        settings, mail = self._settings, _compose(self._settings, alarm)
        try:
            smtp.send(settings, settings.smtp_from, mail.address, messages.build(mail, settings.smtp_from))
        except smtp.NotSent as error:
            log.warning("alarm_not_mailed", code=alarm.code, reason=error.reason)
            is_refused = error.is_final or isinstance(error, smtp.AccountRefused)
            self._retry_s = time.monotonic() + (sending.ACCOUNT_PAUSE.total_seconds() if is_refused else RETRY_S)
            return False
        machine_files.ALARM_MAILED.named(alarm.code).write_or_log("")
        return True


def _compose(settings: Settings, alarm: alarms.Alarm) -> Mail:
    language = "fr" if machine_files.LANGUAGE.find() == "fr" else "en"
    texts = alarms.read_texts(language)
    paragraphs = [texts[alarm.code], texts["only_mail"].format(url=f"{settings.store_url}/office")]
    paragraphs += [texts["for_technician"], f"{alarm.code} {alarm.detail}"]
    return Mail(
        mail_id=uuid4(),
        address=settings.smtp_alarms_to or settings.smtp_from,
        sender_name="Store Manager",
        subject=f"[{settings.store_address}] {texts[alarm.code].partition('. ')[0]}",
        text_body="\n\n".join(paragraphs),
        html_body="".join(f"<p>{html.escape(one)}</p>" for one in paragraphs),
        language=language,
        queued_at=clocks.now(),
    )
