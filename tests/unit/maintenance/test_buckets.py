"""Backups in storages that differ, and what the owner reads when one refuses."""

import io

import pytest

from store_manager.maintenance.backups import storages
from store_manager.maintenance.backups.errors import StorageFailed
from tests.support.hosting.certificates import make_certificate
from tests.support.servers.s3_mock import CAP_REACHED, storage


@pytest.mark.parametrize("checksums", ["demanded", "refused"])
@pytest.mark.parametrize("size_bytes", [100, 6 << 20], ids=["whole", "in parts"])
def test_a_backup_reaches_a_storage_that_demands_checksums_and_one_that_refuses_them(checksums, size_bytes):
    content = b"x" * size_bytes
    with storage(checksums) as server:
        server.open_bucket().put("a.age", io.BytesIO(content))
    assert list(server.files) == ["/backups/shop/a.age"]
    assert server.files["/backups/shop/a.age"].count(b"x") == size_bytes


def test_an_old_backup_is_deleted_without_bulk_deletion():
    with storage() as server:
        server.files |= {"/backups/shop/old.age": b"1", "/backups/shop/new.age": b"2"}
        server.open_bucket().delete("old.age")
    assert list(server.files) == ["/backups/shop/new.age"]


def test_an_untrusted_certificate_is_named_and_an_own_authority_can_be_trusted(tmp_path, monkeypatch):
    monkeypatch.setattr(storages, "MAX_RETRIES", 0)
    make_certificate(tmp_path, "authority")
    with storage(certificate=make_certificate(tmp_path, "storage", signer="authority")) as server:
        with pytest.raises(StorageFailed, match=r"certificate that is not trusted.*BACKUP_S3_TLS_CA"):
            server.open_bucket().put("a.age", io.BytesIO(b"x"))
        server.open_bucket(backup_s3_tls_ca=str(tmp_path / "authority.crt")).put("a.age", io.BytesIO(b"x"))
    assert server.files == {"/backups/shop/a.age": b"x"}


@pytest.mark.parametrize(
    ("refused", "act"),
    [
        ("upload", lambda bucket: bucket.put("b.age", io.BytesIO(b"x"))),
        ("download", lambda bucket: bucket.put("b.age", io.BytesIO(b"x"))),
        ("download", lambda bucket: bucket.reading("a.age").__enter__()),
        ("download", lambda bucket: bucket.read_digest("a.age")),
        ("download", lambda bucket: bucket.read_end("a.age")),
        ("delete", lambda bucket: bucket.delete("a.age")),
    ],
    ids=["upload", "read-back", "restore", "digest", "end", "delete"],
)
def test_a_reached_cap_is_told_in_the_storage_s_words_and_not_as_a_wrong_key(refused, act):
    with storage() as server:
        server.files["/backups/shop/a.age"] = b"x"
        server.refusals[refused] = CAP_REACHED
        with pytest.raises(StorageFailed, match=r"AccessDenied: The day's cap is used up.*reached a cap") as failed:
            act(server.open_bucket())
    assert "login" not in failed.value.message


@pytest.mark.parametrize(
    ("status", "text", "message"),
    [
        (
            403,
            b"<Error><Code>SignatureDoesNotMatch</Code></Error>",
            'says "SignatureDoesNotMatch". It refused the login',
        ),
        (402, b"<html><h1>Pay\n the \x1bbill</h1></html>", 'failed, and says "Pay the bill"$'),
        (403, b'{"code": "cap_exceeded"}', "cap_exceeded"),
        (403, b"", r"\d refused the request"),
        (400, b"x" * 5000, 'says "x{300}"$'),
    ],
    ids=["wrong key", "page", "json", "nothing", "long"],
)
def test_a_refusal_in_any_form_is_quoted_in_one_short_line(status, text, message):
    with storage() as server:
        server.refusals["upload"] = status, text
        with pytest.raises(StorageFailed, match=message):
            server.open_bucket().put("a.age", io.BytesIO(b"x"))
