from __future__ import annotations

import io
import tempfile
import threading
import time
import unittest
from dataclasses import dataclass
from typing import Iterable
from unittest import mock

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb

from .runtime import TIMEOUT, Runtime


@dataclass
class NoProperties:
    pass


class MemorySource:
    """An in-memory polled source."""

    def __init__(self, *items: sdk.Item) -> None:
        self.items = {item.key: item for item in items}
        self.content = b"content"
        self.refusals = 0  # number of settle calls to fail
        self.lists = 0
        self.closed = False
        self.list_error: Exception | None = None

    def list(self) -> Iterable[sdk.Item]:
        self.lists += 1
        if self.list_error:
            raise self.list_error
        return [*self.items.values()]

    def open(self, item: sdk.Item) -> sdk.Content:
        return sdk.body(io.BytesIO(self.content))

    def settle(self, item: sdk.Item) -> None:
        if self.refusals:
            self.refusals -= 1
            raise OSError("not now")
        del self.items[item.key]

    def close(self) -> None:
        self.closed = True

    def adapter(self) -> sdk.Adapter:
        return sdk.Adapter("shelf", "1.0.0", "For tests.", sdk.polled(NoProperties, lambda p, env: self))


def keys(listing: pb.Listing) -> list[str]:
    return [item.key for item in listing.items]


class Polled(unittest.TestCase):
    def test_an_item_is_listed_read_and_settled(self) -> None:
        source = MemorySource(sdk.Item("a", 7, {"shelf.name": "a"}))
        r = Runtime(source.adapter())
        listing = r.expect("listing")
        self.assertEqual((keys(listing), listing.final), (["a"], True))
        content = r.take("a")
        self.assertEqual((content.parts[0].inline, content.parts[0].size), (b"content", 7))
        r.send(settle=pb.Settle(location="in", key="a", verdict=pb.VERDICT_DELIVERED))
        self.assertFalse(r.expect("settled").HasField("error"))
        self.assertEqual(source.items, {})
        r.send(poll=pb.Poll(location="in"))
        self.assertEqual(keys(r.expect("listing")), [])
        r.hang_up()
        self.assertTrue(source.closed)

    def test_polling_resumes_after_a_hang(self) -> None:
        source = MemorySource()
        with mock.patch("fairlead_sdk.polling.time", wraps=time) as clock:
            # The second listing seems to take five minutes.
            clock.monotonic = lambda: time.monotonic() + (300 if source.lists >= 2 else 0)
            r = Runtime(source.adapter(), poll_every_ms=10)
            for _ in range(3):
                r.expect("listing")
            r.hang_up()

    def test_nothing_happens_without_a_lease(self) -> None:
        source = MemorySource(sdk.Item("a"))
        r = Runtime(source.adapter(), lease=False)
        r.send(ping=pb.Ping(number=3))
        self.assertEqual(r.expect("pong").number, 3)
        self.assertEqual(source.lists, 0)
        r.renew()
        r.expect("listing")
        r.renew(0)
        self.assertTrue(r.lease_ended.wait(20))
        r.send(take=pb.Take(location="in", key="a", inline_max=10))
        self.assertEqual(r.expect("read_failed").error.kind, pb.Error.DISCONNECTED)

    def test_settle_is_retried_until_confirmed(self) -> None:
        source = MemorySource(sdk.Item("a"))
        source.refusals = 1
        r = Runtime(source.adapter())
        r.expect("listing")
        r.send(settle=pb.Settle(location="in", key="a", verdict=pb.VERDICT_DELIVERED))
        r.expect("endpoint_state", lambda s: s.state == pb.EndpointState.BACKING_OFF)
        self.assertFalse(r.expect("settled").HasField("error"))
        self.assertEqual(source.items, {})

    def test_first_listing_waits_for_stable_items(self) -> None:
        r = Runtime(MemorySource(sdk.Item("a"), sdk.Item("b", stable_for=0.2)).adapter())
        self.assertEqual(r.expect("left_out").groups[0].names, ["b"])
        self.assertEqual(sorted(keys(r.expect("listing"))), ["a", "b"])

    def test_paused_location_lists_only_on_demand(self) -> None:
        source = MemorySource(sdk.Item("a"))
        r = Runtime(source.adapter(), paused=True, poll_every_ms=10)
        r.expect("endpoint_state", lambda s: s.state == pb.EndpointState.STOPPED)
        self.assertEqual(source.lists, 0)
        r.send(poll=pb.Poll(location="in"))
        r.expect("listing")
        self.assertEqual(source.lists, 1)
        r.send(pause=pb.Pause(location="in", paused=False))
        for _ in range(3):
            r.expect("listing")

    def test_a_paused_location_reports_items_that_are_not_yet_stable(self) -> None:
        source = MemorySource()
        r = Runtime(source.adapter(), paused=True)
        r.send(poll=pb.Poll(location="in"))
        r.expect("listing")
        source.items.update(MemorySource(sdk.Item("a", stable_for=3600)).items)
        r.send(poll=pb.Poll(location="in"))
        self.assertEqual([item.key for item in r.expect("listing").held_back], ["a"])
        self.assertEqual(keys(r.expect("listing", lambda listing: listing.final)), [])

    def test_failed_listing_is_reported_and_retried(self) -> None:
        source = MemorySource()
        source.list_error = sdk.Disconnected("no server")
        r = Runtime(source.adapter())
        state = r.expect("endpoint_state", lambda s: s.state == pb.EndpointState.BACKING_OFF)
        self.assertEqual((state.error.kind, state.error.text), (pb.Error.DISCONNECTED, "no server"))
        source.list_error = None
        r.expect("listing")

    def test_large_content_goes_into_the_spool(self) -> None:
        source = MemorySource(sdk.Item("a", 5000))
        source.content = b"x" * 5000
        r = Runtime(source.adapter())
        r.expect("listing")
        with tempfile.TemporaryDirectory() as spool:
            part = r.take("a", spool_dir=spool).parts[0]
            with open(part.spooled, "rb") as file:
                self.assertEqual(file.read(), source.content)

    def test_items_are_read_concurrently(self) -> None:
        source = MemorySource(*map(sdk.Item, "abcd"))
        r = Runtime(source.adapter())
        r.expect("listing")
        r.take("a")  # leaves one worker idle
        together = threading.Barrier(3)

        def open_together(item: sdk.Item) -> sdk.Content:
            together.wait(TIMEOUT)
            return sdk.body(io.BytesIO(b""))

        source.open = open_together  # type: ignore[assignment]
        for key in "bcd":
            r.send(take=pb.Take(location="in", key=key, inline_max=10))
        for _ in "bcd":
            r.expect("content")

    def test_size_mismatch_fails_read(self) -> None:
        for size, limit in ((8, 100), (7, 6)):
            with self.subTest(size=size, limit=limit):
                r = Runtime(MemorySource(sdk.Item("a", size)).adapter())
                r.expect("listing")
                r.send(take=pb.Take(location="in", key="a", inline_max=100, max_bytes=limit))
                self.assertEqual(r.expect("read_failed").error.kind, pb.Error.RETRYABLE)

    def test_unknown_items_and_endpoints_are_answered(self) -> None:
        r = Runtime(MemorySource().adapter())
        r.expect("listing")
        r.send(take=pb.Take(location="in", key="x"))
        self.assertEqual(r.expect("read_failed").error.kind, pb.Error.GONE)
        r.send(settle=pb.Settle(location="elsewhere", key="x"))
        self.assertEqual(r.expect("settled").error.kind, pb.Error.DISCONNECTED)

    def test_after_a_drain_items_are_settled_and_not_read(self) -> None:
        source = MemorySource(sdk.Item("a"), sdk.Item("b"))
        r = Runtime(source.adapter())
        r.expect("listing")
        r.send(drain=pb.Drain())
        r.expect("drained")
        r.send(take=pb.Take(location="in", key="a", inline_max=10))
        self.assertEqual(r.expect("read_failed").error.kind, pb.Error.DISCONNECTED)
        r.send(settle=pb.Settle(location="in", key="b", verdict=pb.VERDICT_DELIVERED))
        r.expect("settled")
        self.assertEqual(list(source.items), ["a"])
