"""Clients that are signed in as owners, by keys that only one application knows."""

from datetime import timedelta
from typing import Any
from uuid import uuid4

from flask import Flask

from store_manager import clocks
from store_manager.http.contexts import EXTENSION
from store_manager.models import AccessKey
from store_manager.models.access_keys import KEY
from store_manager.services.access.callers import digest_of, make_secret


def sign_in(app: Flask, *names: str, role: str = "owner") -> Any:
    """Let these people in, by default as owners, and return a client for each."""
    now, secrets = clocks.now(), [make_secret() for _ in names]
    app.extensions[EXTENSION].keys.hold(
        AccessKey(
            key_id=uuid4(), kind=KEY, name=name, role=role, digest=digest_of(secret), ends_at=now + timedelta(days=1)
        )
        for name, secret in zip(names, secrets, strict=True)
    )
    clients = [app.test_client() for _ in names]
    for client, secret in zip(clients, secrets, strict=True):
        client.environ_base["HTTP_AUTHORIZATION"] = f"Bearer {secret}"
    return clients


def made(response: Any) -> Any:
    assert response.status_code in (200, 201), response.text
    return response.json
