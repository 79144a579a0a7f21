"""Tests for packing an adapter into one executable."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from fairlead_sdk.__main__ import pack


class PackTest(unittest.TestCase):
    def packed(self, modified: int, mode: int) -> pathlib.Path:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        root = pathlib.Path(directory.name)
        (root / "words").mkdir()
        for name, text in {"main.py": "import words.greeting", "words/greeting.py": "print('hello')"}.items():
            (root / name).write_text(text)
            (root / name).chmod(mode)
            os.utime(root / name, (modified, modified))
        output = root / "fairlead-adapter-hello"
        pack(root / "main.py", output, sys.executable, [root / "words"])
        return output

    def test_same_source_gives_same_bytes(self) -> None:
        first = self.packed(1_600_000_000, 0o600)
        second = self.packed(1_700_000_000, 0o664)
        self.assertTrue(first.read_bytes() == second.read_bytes(), "the archives differ")

    def test_archive_runs_with_a_namespace_package(self) -> None:
        self.assertEqual(subprocess.check_output([self.packed(1_600_000_000, 0o644)]), b"hello\n")
