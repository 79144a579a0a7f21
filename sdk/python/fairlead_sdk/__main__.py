"""Packs an adapter and this SDK into a single executable file:

    python3 -m fairlead_sdk folder.py -o adapters/fairlead-adapter-folder

The runtime pins the checksum of the file that it starts. Packing the SDK and the adapter's modules
into that file makes the checksum cover them too.
"""

from __future__ import annotations

import argparse
import os
import pathlib
import shutil
import stat
import sys
import tempfile
import zipfile


def _write_archive(root: pathlib.Path, output: pathlib.Path, python: str) -> None:
    """Writes a zip application that depends only on the files' names and content.

    zipapp would record times and permissions, so a pinned checksum could not be reproduced.
    """
    with output.open("wb") as file:
        file.write(b"#!" + os.fsencode(python) + b"\n")
        with zipfile.ZipFile(file, "w") as archive:
            for name in sorted(path.relative_to(root).as_posix() for path in root.rglob("*")):
                path = root / name
                if path.is_dir():  # a namespace package is found only by its directory's entry
                    archive.writestr(_entry(name + "/", stat.S_IFDIR | 0o755), b"")
                else:
                    archive.writestr(_entry(name, stat.S_IFREG | 0o644), path.read_bytes())


def _entry(name: str, mode: int) -> zipfile.ZipInfo:
    entry = zipfile.ZipInfo(name, date_time=(1980, 1, 1, 0, 0, 0))
    entry.create_system = 3  # Unix, wherever the archive is built
    entry.external_attr = mode << 16
    return entry


def pack(main: pathlib.Path, output: pathlib.Path, python: str, modules: list[pathlib.Path]) -> None:
    """Writes the executable atomically, because a node may be scanning the directory."""
    with tempfile.TemporaryDirectory() as staged:
        root = pathlib.Path(staged, "root")
        package = pathlib.Path(__file__).parent
        shutil.copytree(package, root / package.name, ignore=shutil.ignore_patterns("__pycache__", "__main__.py"))
        shutil.copy(main, root / "__main__.py")
        for module in modules:
            if module.is_dir():
                shutil.copytree(module, root / module.name, ignore=shutil.ignore_patterns("__pycache__"))
            else:
                shutil.copy(module, root)
        new = output.with_name(f".{output.name}.new")
        _write_archive(root, new, python)
        new.chmod(0o755)
        new.replace(output)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m fairlead_sdk", description="Pack an adapter into an executable.")
    parser.add_argument("main", type=pathlib.Path, help="the adapter's main file, which calls fairlead_sdk.serve")
    parser.add_argument("modules", type=pathlib.Path, nargs="*", help="other modules and packages to include")
    parser.add_argument("-o", "--output", type=pathlib.Path, required=True, help="output file: fairlead-adapter-NAME")
    parser.add_argument("--python", default=sys.executable, help="the nodes' interpreter (default: this one)")
    args = parser.parse_args()
    if not args.output.name.startswith("fairlead-adapter-"):
        parser.error("the output file must be named fairlead-adapter-NAME, where NAME is the adapter's name")
    pack(args.main, args.output, args.python, args.modules)


if __name__ == "__main__":
    main()
