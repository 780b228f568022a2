"""Writes wheels and npm packages. The same files give the same bytes."""

import base64
import gzip
import hashlib
import io
import json
import tarfile
import zipfile
from pathlib import Path
from typing import Any

Files = dict[str, bytes]


def write_wheel(folder: Path, stem: str, platforms: list[str], files: Files) -> Path:
    """`stem` is the name and the version. The files WHEEL and RECORD are added."""
    header = ["Wheel-Version: 1.0", "Generator: seaworthy", "Root-Is-Purelib: false"]
    header += [f"Tag: py3-none-{platform}" for platform in platforms]
    files = files | {f"{stem}.dist-info/WHEEL": "\n".join([*header, ""]).encode()}
    record = "".join(f"{name},sha256={digest(content)},{len(content)}\n" for name, content in files.items())
    files[f"{stem}.dist-info/RECORD"] = f"{record}{stem}.dist-info/RECORD,,\n".encode()
    path = folder / f"{stem}-py3-none-{'.'.join(platforms)}.whl"
    with zipfile.ZipFile(path, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = mode_of(name) << 16
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return path


def read_wheel(path: Path) -> Files:
    """Without the two files that `write_wheel` adds."""
    with zipfile.ZipFile(path) as archive:
        return {name: archive.read(name) for name in archive.namelist() if not name.endswith(("/WHEEL", "/RECORD"))}


def write_npm_package(folder: Path, manifest: dict[str, Any], files: Files) -> Path:
    path = folder / f"{manifest['name']}-{manifest['version']}.tgz"
    files = {"package.json": f"{json.dumps(manifest, indent=2)}\n".encode()} | files
    with gzip.GzipFile(path, "wb", 6, mtime=0) as stream, tarfile.open(fileobj=stream, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(f"package/{name}")
            entry.size, entry.mode = len(content), mode_of(name)
            archive.addfile(entry, io.BytesIO(content))
    return path


def mode_of(name: str) -> int:
    return 0o100755 if Path(name).name == "seaworthy" else 0o100644


def digest(content: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
