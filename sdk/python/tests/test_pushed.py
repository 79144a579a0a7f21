from __future__ import annotations

import io
import queue
import threading
import unittest
from typing import Optional
from unittest import mock

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb
from fairlead_sdk import pushing

from .runtime import TIMEOUT, Runtime
from .test_polled import NoProperties


class Broker:
    """An in-memory queue that redelivers returned messages."""

    def __init__(self, *keys: str) -> None:
        self.waiting: "queue.Queue[str]" = queue.Queue()
        self.aside: dict[str, str] = {}  # suspended keys and their reasons
        self.runs = 0
        for key in keys:
            self.waiting.put(key)

    def run(self, deliver: sdk.Deliver, stop: threading.Event) -> None:
        self.runs += 1
        while not stop.is_set():
            try:
                key = self.waiting.get(timeout=0.02)
            except queue.Empty:
                continue
            try:
                deliver(self.delivery(key))
            except Exception:
                self.waiting.put(key)

    def delivery(self, key: str, size: int = 1) -> sdk.Delivery:
        def settle(verdict: sdk.Verdict, reason: str) -> None:
            if verdict is sdk.Verdict.SUSPENDED:
                self.aside[key] = reason
            elif verdict is sdk.Verdict.RETRY:
                self.waiting.put(key)
            else:
                self.aside.pop(key, None)

        return sdk.Delivery(sdk.Item(key, size), lambda: sdk.body(io.BytesIO(key.encode())), settle)

    def recall(self, key: str) -> sdk.Delivery:
        if key not in self.aside:
            raise sdk.Gone(key)
        return self.delivery(key)

    def close(self) -> None:
        pass

    def adapter(self) -> sdk.Adapter:
        return sdk.Adapter("broker", "1.0.0", "For tests.", sdk.pushed(NoProperties, lambda p, env: self))


def settle(r: Runtime, key: str, verdict: "pb.Verdict", reason: str = "") -> Optional[pb.Error]:
    r.send(settle=pb.Settle(location="in", key=key, verdict=verdict, reason=reason))
    settled = r.expect("settled", lambda s: s.key == key)
    return settled.error if settled.HasField("error") else None


class Pushed(unittest.TestCase):
    def test_an_offer_is_taken_and_settled(self) -> None:
        r = Runtime(Broker("a").adapter())
        self.assertEqual(r.expect("offer").item.key, "a")
        self.assertEqual(r.take("a").parts[0].inline, b"a")
        self.assertIsNone(settle(r, "a", pb.VERDICT_DELIVERED))
        r.hang_up()

    def test_small_content_comes_with_its_offer(self) -> None:
        r = Runtime(Broker("a").adapter(), offer_inline_max=100)
        self.assertEqual(r.expect("offer").content.parts[0].inline, b"a")

    def test_retry_redelivers(self) -> None:
        r = Runtime(Broker("a").adapter())
        r.expect("offer")
        self.assertIsNone(settle(r, "a", pb.VERDICT_RETRY))
        r.expect("offer")

    def test_suspended_item_is_recalled(self) -> None:
        broker = Broker("a")
        r = Runtime(broker.adapter())
        r.expect("offer")
        settle(r, "a", pb.VERDICT_SUSPENDED, "no port takes it")
        self.assertEqual(broker.aside, {"a": "no port takes it"})
        r.send(recall=pb.Recall(location="in", key="a"))
        self.assertFalse(r.expect("recalled").HasField("error"))
        r.expect("offer")
        settle(r, "a", pb.VERDICT_DELIVERED)
        self.assertEqual(broker.aside, {})
        r.send(recall=pb.Recall(location="in", key="a"))
        self.assertEqual(r.expect("recalled").error.kind, pb.Error.GONE)

    def test_an_ordered_location_offers_one_at_a_time(self) -> None:
        broker = Broker()

        def run(deliver: sdk.Deliver, stop: threading.Event) -> None:
            threads = [threading.Thread(target=deliver, args=(broker.delivery(k),), daemon=True) for k in "ab"]
            for thread in threads:
                thread.start()
            stop.wait(TIMEOUT)

        broker.run = run  # type: ignore[assignment]
        r = Runtime(broker.adapter(), ordered=True)
        first = r.expect("offer").item.key
        r.send(ping=pb.Ping(number=1))
        r.expect("pong")
        self.assertEqual([m for m in r._kept if m.HasField("offer")], [])
        settle(r, first, pb.VERDICT_DELIVERED)
        self.assertNotEqual(r.expect("offer").item.key, first)

    def test_pause_withdraws_offers_but_keeps_taken_items(self) -> None:
        broker = Broker("a", "b")

        def run(deliver: sdk.Deliver, stop: threading.Event) -> None:
            def one(key: str) -> None:
                try:
                    deliver(broker.delivery(key))
                except sdk.Disconnected:
                    broker.waiting.put(key)

            broker.runs += 1
            while not stop.is_set():
                try:
                    threading.Thread(target=one, args=(broker.waiting.get(timeout=0.02),), daemon=True).start()
                except queue.Empty:
                    pass

        broker.run = run  # type: ignore[assignment]
        r = Runtime(broker.adapter())
        r.expect("offer", lambda o: o.item.key == "a")
        r.expect("offer", lambda o: o.item.key == "b")
        r.take("a")
        r.send(pause=pb.Pause(location="in", paused=True))
        r.expect("endpoint_state", lambda s: s.state == pb.EndpointState.STOPPED)
        self.assertIsNone(settle(r, "a", pb.VERDICT_DELIVERED))
        r.send(pause=pb.Pause(location="in", paused=False))
        r.expect("offer", lambda o: o.item.key == "b")
        self.assertEqual(broker.runs, 2)

    def test_taken_item_is_settled_after_drain(self) -> None:
        r = Runtime(Broker("a").adapter())
        r.expect("offer")
        r.take("a")
        r.send(drain=pb.Drain())
        r.expect("drained")
        self.assertIsNone(settle(r, "a", pb.VERDICT_DELIVERED))

    def test_receiving_is_resumed_while_a_delivery_waits(self) -> None:
        """Regression: while a partner was down, a restart of the broker stopped the location."""
        broker = Broker()

        def run(deliver: sdk.Deliver, stop: threading.Event) -> None:
            broker.runs += 1
            delivery = broker.delivery(str(broker.runs))
            threading.Thread(target=deliver, args=(delivery,), daemon=True).start()
            if broker.runs == 1:
                taken.wait(TIMEOUT)
                raise sdk.Disconnected("the broker restarts")
            stop.wait(TIMEOUT)

        taken = threading.Event()
        broker.run = run  # type: ignore[assignment]
        with mock.patch.object(pushing, "DELIVERIES_SECONDS", 0.05):
            r = Runtime(broker.adapter())
            r.expect("offer", lambda o: o.item.key == "1")
            r.take("1")
            taken.set()
            r.expect("offer", lambda o: o.item.key == "2")
            for key in "21":
                self.assertIsNone(settle(r, key, pb.VERDICT_DELIVERED))
