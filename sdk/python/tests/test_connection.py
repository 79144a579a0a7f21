from __future__ import annotations

import unittest

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb
from fairlead_sdk.port import _add_reports

from .test_sink import message
from .test_staging import MemoryStagingSink, publish, start

PASSED, FAILED, DISCONNECTED = pb.Error.CHECK_PASSED, pb.Error.CHECK_FAILED, pb.Error.DISCONNECTED


class CheckedSink(MemoryStagingSink, sdk.ConnectionChecker):
    check_error: Exception | None = None

    def send(self, message: sdk.Message) -> None:
        self.calls.append("send")
        if self.error:
            raise self.error
        message.report_written("out/\udcff.csv")
        message.report_answer("a\nb", "é" * 300)

    def publish(self, message: sdk.Message, receipt: str, repeated: bool) -> sdk.Publication:
        self.send(message)
        return sdk.Publication(sdk.Arrival.ARRIVED)

    def check_connection(self) -> None:
        self.calls.append("check")
        if self.check_error:
            raise self.check_error


class ProbedSink(CheckedSink, sdk.Prober):
    arrival = sdk.Arrival.ARRIVED

    def probe(self, message: sdk.Message) -> sdk.Arrival:
        self.send(message)
        return self.arrival


class Connections(unittest.TestCase):
    def test_superseded_message_says_so(self) -> None:
        older, sent = sdk.Message(id="1", context={}, parts=()), pb.Sent()
        older.report_superseded("prices.csv")
        _add_reports(sent, older)
        self.assertEqual((sent.superseded, older.replaced), (True, "prices.csv"))

    def test_failed_send_carries_the_check(self) -> None:
        sink = CheckedSink()
        r = start(sink)
        for number, (send, check, calls, want) in enumerate((
            (OSError(), None, "send check", pb.Error(check=PASSED)),
            (sdk.Unanswered(), NotImplementedError(), "send check", pb.Error(unanswered=True)),
            (sdk.Interrupted(), None, "send check", pb.Error(check=PASSED, unanswered=True, interrupted=True)),
            (sdk.Permanent(), OSError(), "send", pb.Error(kind=pb.Error.PERMANENT)),
            (TimeoutError(), sdk.Disconnected(), "send check", pb.Error(check=FAILED, unanswered=True)),
            (None, sdk.Permanent(), "check", pb.Error(kind=DISCONNECTED, check=FAILED)),
            (None, TimeoutError(), "check", pb.Error(kind=DISCONNECTED, check=FAILED, unreached=True)),
            (None, sdk.Throttled(), "check", pb.Error(kind=DISCONNECTED, check=FAILED, throttled=True)),
            (None, None, "check send", None),
            (sdk.Throttled(wait=600), None, "send", pb.Error(kind=DISCONNECTED, throttled=True)),
            (None, None, "", pb.Error(kind=DISCONNECTED, throttled=True)),
        )):  # fmt: skip
            sink.error, sink.check_error, sink.calls = send, check, []
            r.send(send=pb.Send(**message(number)))
            sent = r.expect("sent")
            got = sent.error if sent.HasField("error") else None
            sent.error.text = ""
            self.assertEqual((got, sink.calls), (want, calls.split()), f"send {number}")

    def test_runtime_can_ask_for_the_check(self) -> None:
        sink = CheckedSink()
        r = start(sink)
        for error, want in (
            (OSError(), (pb.ARRIVAL_UNKNOWN, True)),
            (NotImplementedError(), (pb.ARRIVAL_UNKNOWN, False)),
            (None, (pb.ARRIVAL_ARRIVED, False)),
        ):
            sink.check_error = error
            r.send(probe=pb.Probe(call=1, port="out", connection_only=True))
            probed = r.expect("probed")
            self.assertEqual((probed.arrival, probed.HasField("error")), want)

    def test_failed_publish_carries_the_check(self) -> None:
        sink = CheckedSink()
        sink.error, sink.check_error = OSError("no rename"), OSError("no login")
        error = publish(start(sink), "r").error
        self.assertEqual((error.check, error.text), (FAILED, "no rename; the connection check failed too: no login"))

    def test_sink_without_a_check_gives_no_evidence(self) -> None:
        self.assertEqual(publish(start(MemoryStagingSink()), "read").error.check, pb.Error.CHECK_NONE)

    def test_written_name_is_reported(self) -> None:
        r = start(CheckedSink())
        r.send(send=pb.Send(**message(1)))
        self.assertEqual((r.expect("sent").written, publish(r, "r").written), ("out/%FF.csv", "out/%FF.csv"))

    def test_answer_is_reported_within_its_limit(self) -> None:
        sink = ProbedSink()
        r, want = start(sink), ("a b", "é" * 254 + "...")
        r.send(send=pb.Send(**message(1)))
        for reply in (r.expect("sent"), publish(r, "r")):
            self.assertEqual((reply.address, reply.answer), want)
        for sink.arrival, reported in ((sdk.Arrival.ARRIVED, want), (sdk.Arrival.ABSENT, ("", ""))):
            r.send(probe=pb.Probe(**message(2)))
            reply = r.expect("probed")
            self.assertEqual((reply.address, reply.answer), reported)

    def test_only_plain_exceptions_inherit_a_missing_answer(self) -> None:
        for err, want in ((RuntimeError(), True), (sdk.Disconnected(), False)):
            err.__context__ = ConnectionResetError()
            self.assertEqual(sdk.is_unanswered(err), want)
            err.__cause__ = err
            self.assertFalse(sdk.is_unanswered(err))
