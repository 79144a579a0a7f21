"""Counters and gauges."""

from __future__ import annotations

import unittest
from typing import Any

from fairlead_sdk import adapter_pb2 as pb
from fairlead_sdk.metrics import MAX_ENDPOINT_METRICS

from .runtime import Runtime
from .test_reporting import sender
from .test_sink import MemorySink


class Metrics(unittest.TestCase):
    def test_a_pong_carries_the_valid_metrics(self) -> None:
        def open_sink(_: Any, env: Any) -> MemorySink:
            for n in (2, 3, -1, float("nan"), None):
                env.add_counter("logins", n)
                env.set_gauge("bad name", n)
                env.set_gauge("balance", n)
            for i in range(MAX_ENDPOINT_METRICS):
                env.add_counter(f"order_{i}", 1)
            return MemorySink()

        r = Runtime(sender(open_sink))
        r.send(ping=pb.Ping(number=1))
        got = [(m.endpoint, m.name, m.counter, m.value) for m in r.expect("pong").metrics]
        self.assertEqual(got[:2], [("out", "logins", True, 5), ("out", "balance", False, -1)])
        self.assertEqual(len(got), MAX_ENDPOINT_METRICS)
        r.hang_up()
