"""The libraries of the pages come from the configured registry, and only the pinned releases are accepted."""

import base64
import hashlib
import io
import json
import os
import tarfile
from pathlib import Path

import pytest

from store_manager import vendor

ROOT = Path(__file__).parents[2]
PREACT = vendor.PACKAGES[0]


@pytest.fixture(autouse=True)
def archive(tmp_path, monkeypatch):
    """The place of the release in a registry that is a folder, which the user's `.npmrc` names."""
    for name in [name for name in os.environ if name.lower().startswith("npm_config_")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / ".npmrc").write_text(f"; registry=commented\n@scope:registry=other\nregistry = {tmp_path.as_uri()}/\n")
    (tmp_path / "preact" / "-").mkdir(parents=True)
    return tmp_path / "preact" / "-" / f"preact-{PREACT.version}.tgz"


def test_the_environment_wins_over_npmrc_and_the_public_registry_is_the_default(tmp_path, monkeypatch):
    assert vendor.find_registry() == f"{tmp_path.as_uri()}/"
    monkeypatch.setenv("npm_config_registry", "file:///mirror")
    assert vendor.find_registry() == "file:///mirror"
    monkeypatch.setenv("npm_config_registry", "")
    (tmp_path / ".npmrc").unlink()
    assert vendor.find_registry() == vendor.PUBLIC_REGISTRY


def test_only_the_pinned_archive_is_unpacked_and_a_complete_folder_needs_no_registry(archive, tmp_path, monkeypatch):
    folder = tmp_path / "vendor"
    monkeypatch.setattr(vendor, "PACKAGES", [PREACT])
    with tarfile.open(archive, "w:gz") as members:
        for name, (path, _) in PREACT.files.items():
            content = (vendor.FOLDER / name).read_bytes().replace(b'"./preact.js"', b'"preact"')
            member = tarfile.TarInfo(f"package/{path}")
            member.size = len(content)
            members.addfile(member, io.BytesIO(content))
    with pytest.raises(vendor.VendorError, match="another hash"):
        vendor.fetch(folder)
    assert not folder.exists()

    digest = base64.b64encode(hashlib.sha512(archive.read_bytes()).digest()).decode()
    monkeypatch.setattr(vendor, "PACKAGES", [PREACT._replace(integrity=f"sha512-{digest}")])
    vendor.fetch(folder)
    archive.unlink()
    vendor.fetch(folder)
    (folder / "hooks.js").write_text("changed")
    with pytest.raises(vendor.VendorError, match="name a mirror in NPM_CONFIG_REGISTRY"):
        vendor.fetch(folder)


def test_the_types_are_those_of_the_fetched_release_and_the_lock_names_no_address():
    packages = json.loads((ROOT / "package-lock.json").read_text())["packages"]
    preact = packages["node_modules/preact"]
    assert (preact["version"], preact["integrity"]) == (PREACT.version, PREACT.integrity)
    assert [name for name, package in packages.items() if "resolved" in package] == []


def test_a_page_without_a_library_says_how_to_get_it(client, monkeypatch):
    monkeypatch.setitem(vendor.PACKAGES[-1].files, "missing.js", vendor.File("", ""))
    response = client.get("/office")
    assert response.status_code == 503
    assert "python -m store_manager.vendor" in response.text
