from __future__ import annotations

import json
import unittest
from dataclasses import dataclass
from typing import Annotated

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb
from fairlead_sdk import lease
from fairlead_sdk.properties import decode, nested_sources, schema
from fairlead_sdk.server import Server

from .test_connection import CheckedSink


@dataclass(frozen=True)
class TLS:
    verify: bool = True
    key: sdk.Secret = sdk.Secret("hidden")


@dataclass(frozen=True)
class Nested:
    tls: TLS = TLS()


@dataclass(frozen=True)
class Query:
    table: Annotated[str, sdk.SOURCE]


@dataclass(frozen=True)
class NestedSource:
    query: Query


class FencedSink(CheckedSink):
    def check_connection(self) -> None:
        sdk.check_lease()
        super().check_connection()


class SafeDefaults(unittest.TestCase):
    def test_nested_defaults_are_described_and_applied(self) -> None:
        self.assertEqual(json.dumps(schema(Nested)["properties"]["tls"]["default"]), '{"verify": true}')
        for given in (b"{}", b'{"tls": {}}'):
            self.assertTrue(decode(Nested, given).tls.verify)

    def test_nested_source_is_accepted_and_found(self) -> None:
        self.assertEqual(nested_sources(NestedSource), ["query"])
        self.assertEqual(nested_sources(Query), [])

    def test_examination_checks_the_connection_without_a_lease(self) -> None:
        own = lease.Lease(lambda: None)
        lease.use(own)
        self.addCleanup(lease.use, None)
        sink = FencedSink()
        adapter = sdk.Adapter(name="erp", version="1.0.0", summary="Test.", send=sdk.sends(Nested, lambda p, env: sink))
        for error, want in ((None, "passed"), (OSError("refused"), "refused"), (NotImplementedError(), "not tested")):
            sink.check_error = error
            self.assertIn(want, str(Server(adapter, own).examine(pb.ExamineRequest(), None)))
        self.assertRaises(sdk.Disconnected, sdk.check_lease)
