from __future__ import annotations

import ast
import graphlib
import pathlib
import unittest

import fairlead_sdk as sdk


def imports(path: pathlib.Path) -> set[str]:
    """Returns the SDK modules that a file imports, including inside functions and for type checking."""
    found = set()
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Import):
            found |= {alias.name.removeprefix("fairlead_sdk.") for alias in node.names}
        elif isinstance(node, ast.ImportFrom) and (node.level or node.module.startswith("fairlead_sdk")):
            module = (node.module or "").removeprefix("fairlead_sdk").lstrip(".")
            names = {module} if module else {alias.name for alias in node.names}
            found |= {name if path.with_name(f"{name}.py").exists() else "__init__" for name in names}
    return found


class Imports(unittest.TestCase):
    def test_modules_have_no_import_cycle(self) -> None:
        graph = {path.stem: imports(path) for path in pathlib.Path(sdk.__file__).parent.glob("*.py")}
        self.assertIn("polling", graph["session"])
        graphlib.TopologicalSorter(graph).prepare()  # raises CycleError, which names the modules

    def test_public_names_exist(self) -> None:
        self.assertEqual([name for name in sdk.__all__ if not hasattr(sdk, name)], [])
