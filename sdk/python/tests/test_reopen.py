"""Endpoints whose open function fails."""

from __future__ import annotations

import unittest
from dataclasses import dataclass
from typing import Any

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb

from .runtime import Runtime


@dataclass(frozen=True)
class NoProperties:
    pass


class EmptySource:
    def list(self) -> Any:
        return iter(())

    def close(self) -> None:
        pass


class ReopenTest(unittest.TestCase):
    down = True

    def open_source(self, properties: NoProperties, env: sdk.Env) -> Any:
        if self.down:
            raise sdk.Disconnected("the server is down")
        return EmptySource()

    def start(self, **endpoint: Any) -> Runtime:
        adapter = sdk.Adapter(name="a", version="1.0.0", summary="A.", receive=sdk.polled(NoProperties, self.open_source))
        runtime = Runtime(adapter, **endpoint)
        self.addCleanup(runtime.hang_up)
        return runtime

    def test_rejected_location_opens_later(self) -> None:
        runtime = self.start()
        self.assertTrue(runtime.ready.reopens)
        for down in (True, False):
            self.down = down
            runtime.send(close=pb.Close(endpoint="in", receive=True))
            runtime.expect("closed")
            runtime.send(open=pb.Open(endpoint=pb.Endpoint(name="in", receive=True, properties=b"{}", max_in_flight=1)))
            self.assertEqual(bool(runtime.expect("opened").ready.rejected), down)
        runtime.expect("listing")

    def test_requests_get_the_reason_of_a_rejection(self) -> None:
        runtime = self.start()
        runtime.send(take=pb.Take(location="in", key="a"))
        self.assertIn("the server is down", runtime.expect("read_failed").error.text)

    def test_invalid_properties_are_permanent(self) -> None:
        runtime = self.start(properties=b'{"unknown": 1}')
        self.assertEqual(runtime.ready.rejected[0].error.kind, pb.Error.PERMANENT)
