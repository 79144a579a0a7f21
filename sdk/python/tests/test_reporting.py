"""Throttling, dropped parts and errors that must reach the endpoint's state."""

from __future__ import annotations

import io
import unittest
from typing import Any
from unittest import mock

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb
from fairlead_sdk import throttle
from fairlead_sdk.endpoint import Backoff

from .runtime import Runtime
from .test_polled import MemorySource, NoProperties
from .test_pushed import Broker, settle
from .test_sink import MemorySink, message

BACKING_OFF, IDLE = pb.EndpointState.BACKING_OFF, pb.EndpointState.IDLE


def sender(open_sink: Any) -> sdk.Adapter:
    return sdk.Adapter("memory", "1.0.0", "For tests.", send=sdk.sends(NoProperties, open_sink, probes=True))


def failure(r: Runtime, text: str = "") -> pb.Error:
    return r.expect("endpoint_state", lambda s: s.state == BACKING_OFF and text in s.error.text).error


def names(reply: Any) -> list[tuple[str, str]]:
    return [(d.name, d.reason) for d in reply.dropped]


class Throttling(unittest.TestCase):
    def test_a_port_stays_away_until_the_pause_ends(self) -> None:
        sink = MemorySink()
        sink.error = sdk.Throttled("quota exceeded", 600)
        r = Runtime(sender(lambda p, env: sink))
        with mock.patch.object(throttle, "time") as clock:
            clock.monotonic.return_value = 1000.0
            r.send(send=pb.Send(**message(1)))
            self.assertEqual(r.expect("sent").error.kind, pb.Error.DISCONNECTED)
            sink.error = None
            r.send(send=pb.Send(**message(2)))
            self.assertEqual(r.expect("sent").error.text, "quota exceeded (pausing for 600s, as the server requires)")
            r.send(probe=pb.Probe(**message(2)))
            self.assertEqual(r.expect("probed").error.kind, pb.Error.DISCONNECTED)
            self.assertEqual(sink.arrived, {})
            clock.monotonic.return_value = 1601.0
            r.send(send=pb.Send(**message(3)))
            self.assertFalse(r.expect("sent").HasField("error"))
        r.hang_up()

    def test_a_location_settles_but_does_not_list_or_read(self) -> None:
        source = MemorySource(sdk.Item("a"), sdk.Item("b"))
        r = Runtime(source.adapter())
        r.expect("listing")
        source.list_error = sdk.Throttled("slow down", 600)
        r.send(poll=pb.Poll(location="in"))
        failure(r, "slow down")
        r.send(poll=pb.Poll(location="in"))
        failure(r, "pausing for 600s")
        self.assertEqual(source.lists, 2)
        r.send(take=pb.Take(location="in", key="a", inline_max=100))
        self.assertEqual(r.expect("read_failed").error.kind, pb.Error.DISCONNECTED)
        self.assertIsNone(settle(r, "b", pb.VERDICT_DELIVERED))
        r.hang_up()

    def test_run_is_not_called_during_the_pause(self) -> None:
        broker = Broker()
        broker.run = mock.Mock(side_effect=sdk.Throttled("slow down", 600))
        with mock.patch.object(throttle.Throttle, "left", return_value=0), mock.patch.object(Backoff, "next", return_value=0.01):
            r = Runtime(broker.adapter())  # retries early, as it does after a pause and resume
            failure(r, "pausing for 600s")
            r.hang_up()
        self.assertEqual(broker.run.call_count, 1)

    def test_the_wait_is_limited(self) -> None:
        waits = [sdk.Throttled("", wait).wait for wait in (-1, float("nan"), 5, 86400)]
        self.assertEqual(waits, [0, 0, 5, 900])


class Dropping(unittest.TestCase):
    def test_a_source_reports_what_it_drops_while_reading(self) -> None:
        source = MemorySource(sdk.Item("a", dropped=[sdk.Dropped("header\nx", "reserved")]))

        def parts() -> Any:
            yield sdk.Part(io.BytesIO(b"x"))
            content.dropped += [sdk.Dropped("logo.png", "inline"), sdk.Dropped("icon.png", "inline")]

        content = sdk.Content(parts())
        source.open = lambda item: content
        r = Runtime(source.adapter())
        r.expect("listing")
        with mock.patch.object(r.session._locations["in"], "log") as log:
            read = r.take("a")
        self.assertEqual(names(read), [("header x", "reserved"), ("logo.png", "inline"), ("icon.png", "inline")])
        self.assertEqual([call.kwargs["extra"]["reason"] for call in log.info.call_args_list], ["reserved", "inline"])
        r.hang_up()

    def test_an_offer_carries_what_was_dropped(self) -> None:
        broker = Broker("a")
        item = sdk.Item("a", 1, dropped=[sdk.Dropped("header x", "reserved")])
        broker.delivery = lambda key: sdk.Delivery(item, lambda: sdk.body(io.BytesIO(b"x")), lambda v, why: None)
        r = Runtime(broker.adapter(), offer_inline_max=100)
        self.assertEqual(names(r.expect("offer").content), [("header x", "reserved")])
        r.hang_up()

    def test_a_sink_reports_what_it_drops(self) -> None:
        sink = MemorySink()
        sink.send = lambda m: m.report_dropped("part 2", "only the body is sent")
        r = Runtime(sender(lambda p, env: sink))
        r.send(send=pb.Send(**message(1)))
        self.assertEqual(names(r.expect("sent")), [("part 2", "only the body is sent")])
        r.hang_up()


class Failures(unittest.TestCase):
    def test_a_background_error_shows_until_it_is_cleared(self) -> None:
        envs = []

        def open_sink(p: Any, env: sdk.Env) -> MemorySink:
            env.report_error(OSError("commit refused"))  # the endpoint does not exist yet
            envs.append(env)
            return MemorySink()

        r = Runtime(sender(open_sink))
        self.assertEqual(failure(r).text, "commit refused")
        r.send(send=pb.Send(**message(1)))
        r.expect("sent")
        envs[0].report_error(OSError("still refused"))
        self.assertEqual(r.expect("endpoint_state").error.text, "still refused")  # the send cleared nothing
        envs[0].report_error(None)
        self.assertEqual(r.expect("endpoint_state").state, IDLE)
        r.hang_up()

    def test_a_failed_pushed_settle_shows_until_one_succeeds(self) -> None:
        broker = Broker("a")
        ack = mock.Mock(side_effect=[OSError("ack refused"), None])
        broker.delivery = lambda key: sdk.Delivery(sdk.Item(key), lambda: sdk.body(io.BytesIO()), ack)
        r = Runtime(broker.adapter())
        r.expect("offer")
        self.assertIsNotNone(settle(r, "a", pb.VERDICT_DELIVERED))
        self.assertEqual(failure(r).text, "settle: ack refused")
        r.expect("offer")
        self.assertIsNone(settle(r, "a", pb.VERDICT_DELIVERED))
        r.expect("endpoint_state", lambda s: s.state == IDLE)
        r.hang_up()
