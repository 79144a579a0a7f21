from __future__ import annotations

import unittest
from typing import Any

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb

from .runtime import Runtime
from .test_polled import NoProperties
from .test_sink import MemorySink, message


class MemoryStagingSink(MemorySink):
    def __init__(self, stages: bool = True) -> None:
        super().__init__()
        self._stages = stages
        self.receipt = "r"
        self.calls: list[str] = []

    def send(self, message: sdk.Message) -> None:
        message.report_replaced("sent.csv")

    def stages(self) -> bool:
        return self._stages

    def stage(self, message: sdk.Message) -> str:
        return self.receipt

    def publish(self, message: sdk.Message, receipt: str, repeated: bool) -> sdk.Publication:
        self.calls.append("publish")
        if receipt == "read":
            message.body.open()
        message.report_replaced("published.csv")
        return sdk.Publication(sdk.Arrival.ABSENT if receipt == "absent" else sdk.Arrival.ARRIVED, inferred=repeated)

    def abort(self, receipt: str) -> sdk.Arrival:
        self.calls.append("abort")
        return sdk.Arrival.ABSENT

    def release(self, receipt: str) -> None:
        self.calls.append("release")


def start(sink: MemoryStagingSink, lease: bool = True) -> Runtime:
    send = sdk.sends(NoProperties, lambda p, env: sink, probes=True)
    return Runtime(sdk.Adapter("depot", "1.0.0", "For tests.", send=send), lease)


def publish(r: Runtime, receipt: str, **more: Any) -> Any:
    r.send(publish=pb.Publish(**{**message(1), "receipt": receipt, **more}))
    return r.expect("resolved")


class Staging(unittest.TestCase):
    def test_only_valid_receipts_are_returned(self) -> None:
        sink = MemoryStagingSink()
        r = start(sink)
        self.assertEqual(list(r.ready.stagers), ["out"])
        r.send(send=pb.Send(**message(1), stage=True))
        self.assertEqual(r.expect("sent"), pb.Sent(call=1, receipt="r"))
        sink.receipt = "ü" * 1025
        r.send(send=pb.Send(**message(2), stage=True))
        sent = r.expect("sent")
        self.assertEqual((sent.receipt, sent.error.kind, sink.calls), ("", pb.Error.PERMANENT, ["abort"]))

    def test_a_plain_send_reports_what_it_replaced(self) -> None:
        r = start(MemoryStagingSink())
        r.send(send=pb.Send(**message(1)))
        self.assertEqual(r.expect("sent"), pb.Sent(call=1, replaced="sent.csv"))

    def test_receipts_are_resolved_during_a_drain(self) -> None:
        r = start(MemoryStagingSink())
        r.send(drain=pb.Drain())
        r.expect("drained")
        r.send(send=pb.Send(**message(1), stage=True))
        self.assertEqual(r.expect("sent").error.kind, pb.Error.DISCONNECTED)
        arrived = pb.Resolved(call=1, arrival=pb.ARRIVAL_ARRIVED, inferred=True, replaced="published.csv")
        self.assertEqual(publish(r, "r", repeated=True), arrived)
        self.assertEqual(publish(r, "absent", repeated=True), pb.Resolved(call=1, arrival=pb.ARRIVAL_UNKNOWN))
        self.assertIn("not available", publish(r, "read").error.text)
        self.assertEqual(publish(r, "r", port="other").error.kind, pb.Error.DISCONNECTED)
        r.send(abort=pb.Abort(call=2, port="out", receipt="r"))
        self.assertEqual(r.expect("resolved"), pb.Resolved(call=2, arrival=pb.ARRIVAL_ABSENT))
        r.send(release=pb.Release(call=3, port="out", receipt="r"))
        self.assertEqual(r.expect("resolved"), pb.Resolved(call=3))

    def test_a_port_that_does_not_stage_refuses(self) -> None:
        r = start(MemoryStagingSink(stages=False))
        self.assertEqual(list(r.ready.stagers), [])
        r.send(send=pb.Send(**message(1), stage=True))
        self.assertEqual(r.expect("sent").error.kind, pb.Error.PERMANENT)
        self.assertEqual(publish(r, "r").error.kind, pb.Error.PERMANENT)

    def test_publish_needs_the_lease(self) -> None:
        sink = MemoryStagingSink()
        self.assertEqual(publish(start(sink, lease=False), "r").error.kind, pb.Error.DISCONNECTED)
        self.assertEqual(sink.calls, [])
