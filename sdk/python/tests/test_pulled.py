from __future__ import annotations

import io
import queue
import threading
import unittest
import uuid
from typing import Any, Optional
from unittest import mock

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb
from fairlead_sdk import pulling
from fairlead_sdk.endpoint import Backoff

from .runtime import TIMEOUT, Runtime
from .test_polled import NoProperties
from .test_pushed import settle


class Keys:
    """Hands out its keys in order. "error" makes next fail, "none" time out, and "stuck" makes settle fail."""

    def __init__(self, *keys: str) -> None:
        self.left = list(keys)
        self.verdicts: "queue.Queue[tuple[str, str]]" = queue.Queue()

    def next(self, stop: threading.Event) -> Optional[sdk.Delivery]:
        if not self.left:
            stop.wait()
            return None
        key = self.left.pop(0)
        if key == "error":
            raise sdk.Disconnected("the broker is down")
        return None if key == "none" else self.recall(key)

    def recall(self, key: str) -> sdk.Delivery:
        def record(verdict: sdk.Verdict, reason: str) -> None:
            self.verdicts.put((key, verdict.name))
            if key == "stuck":
                raise sdk.Disconnected("the broker is down")

        return sdk.Delivery(sdk.Item(key, 1), lambda: sdk.body(io.BytesIO(b"x")), record)

    def close(self) -> None:
        pass


class Pulled(unittest.TestCase):
    def start(self, source: Keys, **endpoint: Any) -> Runtime:
        receive = sdk.pulled(NoProperties, lambda p, env: source)
        r = Runtime(sdk.Adapter("keys", "1.0.0", "For tests.", receive), **endpoint)
        self.addCleanup(r.hang_up)
        return r

    def deliver(self, r: Runtime, source: Keys, key: str) -> None:
        r.expect("offer", lambda offer: offer.item.key == key)
        settle(r, key, pb.VERDICT_DELIVERED)
        self.assertEqual(source.verdicts.get(timeout=TIMEOUT), (key, "DELIVERED"))

    def test_messages_wait_at_the_broker_until_there_is_room(self) -> None:
        for ordered, room in ((False, 2), (True, 1)):
            source = Keys(*"abc")
            r = self.start(source, max_in_flight=2, ordered=ordered)
            for _ in range(room):
                r.take(r.expect("offer").item.key)
            self.assertEqual(source.left, list("abc"[room:]))
            settle(r, "a", pb.VERDICT_DELIVERED)
            self.assertEqual(r.expect("offer").item.key, "abc"[room])

    def test_pause_and_drain_return_untaken_messages_and_finish_the_rest(self) -> None:
        for request in ({"pause": pb.Pause(location="in", paused=True)}, {"drain": pb.Drain()}):
            source = Keys("taken", "offered", "later")
            r = self.start(source, max_in_flight=2)
            r.expect("offer")
            r.expect("offer")
            r.take("taken")
            r.send(**request)
            self.assertEqual(source.verdicts.get(timeout=TIMEOUT), ("offered", "RETRY"))
            self.assertIsNone(settle(r, "taken", pb.VERDICT_DELIVERED))
            self.assertEqual(source.left, ["later"])

    def test_versions_of_a_record_are_offered_in_order(self) -> None:
        newer_opened = threading.Event()

        class Versions(Keys):
            def recall(self, key: str) -> sdk.Delivery:
                def read() -> sdk.Content:
                    if key == "old":
                        newer_opened.wait(0.2)  # a chance to overtake
                    newer_opened.set()
                    return sdk.body(io.BytesIO(b"x"))

                return sdk.Delivery(sdk.Item(key, 1, record="account"), read, super().recall(key).settle)

        r = self.start(Versions("old", "old", "new"), max_in_flight=4, offer_inline_max=100)
        items = [r.expect("offer").item for _ in range(2)]
        self.assertEqual([(item.record, item.key) for item in items], [("account", "old"), ("account", "new")])

    def test_a_redelivery_waits_for_the_first_copy(self) -> None:
        source = Keys(*"aab")
        r = self.start(source)
        for key in "baa":
            self.deliver(r, source, key)

    @mock.patch.object(pulling, "_REQUEUE_SECONDS", 0)
    @mock.patch.object(Backoff, "next", lambda self: 0)
    def test_failures_free_their_slot_and_settle_only_once(self) -> None:
        source = Keys("error", "none", "stuck", "a")
        r = self.start(source, max_in_flight=1)
        r.expect("endpoint_state", lambda s: "the broker is down" in s.error.text)
        self.deliver(r, source, "stuck")
        self.deliver(r, source, "a")

    def test_invalid_keys_are_returned_and_reported(self) -> None:
        for key in ("", f"once:{uuid.uuid4()}#x"):
            source = Keys(key)
            self.start(source).expect("endpoint_state", lambda s: "adapter bug" in s.error.text)
            self.assertEqual(source.verdicts.get(timeout=TIMEOUT), (key, "RETRY"))

    def test_a_queue_can_recall(self) -> None:
        source = Keys()
        r = self.start(source)
        self.assertEqual(list(r.ready.interfaces), ["Queue", "Recaller"])
        r.send(recall=pb.Recall(location="in", key="a"))
        self.deliver(r, source, "a")
