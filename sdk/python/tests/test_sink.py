from __future__ import annotations

import unittest
from typing import Any

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb

from .runtime import Runtime
from .test_polled import NoProperties


class MemorySink:
    def __init__(self) -> None:
        self.arrived: dict[str, bytes] = {}
        self.error: Exception | None = None
        self.attempted = False

    def send(self, message: sdk.Message) -> None:
        if self.error:
            raise self.error
        self.attempted = message.attempted
        with message.body.open() as body:
            self.arrived[message.delivery_id] = body.read()

    def probe(self, message: sdk.Message) -> sdk.Arrival:
        return sdk.Arrival.ARRIVED if message.delivery_id in self.arrived else sdk.Arrival.ABSENT

    def close(self) -> None:
        pass


def message(number: int, content: bytes = b"x") -> Any:
    part = pb.Part(size=len(content), inline=content)
    return {"call": number, "port": "out", "message": pb.Message(id=f"id-{number}", parts=[part])}


class Sinks(unittest.TestCase):
    def start(self, sink: MemorySink, probes: bool = True) -> Runtime:
        return Runtime(
            sdk.Adapter("memory", "1.0.0", "For tests.", send=sdk.sends(NoProperties, lambda p, env: sink, probes=probes))
        )

    def test_messages_are_sent_and_probed(self) -> None:
        sink = MemorySink()
        r = self.start(sink)
        r.send(probe=pb.Probe(**message(1)))
        self.assertEqual(r.expect("probed").arrival, pb.ARRIVAL_ABSENT)
        r.send(send=pb.Send(**message(1, b"hello")))
        self.assertFalse(r.expect("sent").HasField("error"))
        self.assertEqual(sink.arrived, {"id-1": b"hello"})
        r.send(probe=pb.Probe(**message(1)))
        self.assertEqual(r.expect("probed").arrival, pb.ARRIVAL_ARRIVED)

    def test_delivery_id_reaches_sink(self) -> None:
        sink = MemorySink()
        r = self.start(sink)
        request = message(1)
        request["message"].delivery_id = "own"
        r.send(send=pb.Send(**request))
        r.expect("sent")
        self.assertEqual(sink.arrived, {"own": b"x"})

    def test_attempted_flag_reaches_sink(self) -> None:
        sink = MemorySink()
        r = self.start(sink)
        again = message(1)
        again["message"].attempted = True
        r.send(send=pb.Send(**again))
        r.expect("sent")
        self.assertTrue(sink.attempted)

    def test_exceptions_map_to_error_kinds(self) -> None:
        sink = MemorySink()
        r = self.start(sink)
        for number, (err, kind) in enumerate((
            (ValueError("x"), pb.Error.RETRYABLE), (OSError("x"), pb.Error.RETRYABLE),
            (sdk.Permanent("x"), pb.Error.PERMANENT), (sdk.Disconnected("x"), pb.Error.DISCONNECTED),
            (sdk.Busy("x"), pb.Error.BUSY),
        )):  # fmt: skip
            sink.error = err
            r.send(send=pb.Send(**message(number)))
            sent = r.expect("sent")
            self.assertEqual((sent.call, sent.error.kind), (number, kind))

    def test_undeclared_prober_is_rejected(self) -> None:
        r = self.start(MemorySink(), probes=False)
        self.assertIn("probes=True", r.ready.rejected[0].error.text)

    def test_after_a_drain_nothing_is_sent(self) -> None:
        sink = MemorySink()
        r = self.start(sink)
        r.send(drain=pb.Drain())
        r.expect("drained")
        r.send(send=pb.Send(**message(1)))
        self.assertEqual(r.expect("sent").error.kind, pb.Error.DISCONNECTED)
        self.assertEqual(sink.arrived, {})
