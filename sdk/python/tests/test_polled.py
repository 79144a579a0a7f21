from __future__ import annotations

import io
import tempfile
import threading
import unittest
from dataclasses import dataclass
from typing import Iterable

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb

from .runtime import WITHIN, Runtime


@dataclass
class Nothing:
    pass


class Shelf:
    """A source in memory."""

    def __init__(self, *items: sdk.Item) -> None:
        self.items = {item.key: item for item in items}
        self.content = b"content"
        self.refusals = 0  # of settle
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
        return sdk.Adapter("shelf", "1.0.0", "For tests.", sdk.polled(Nothing, lambda p, env: self))


def keys(listing: pb.Listing) -> list[str]:
    return [item.key for item in listing.items]


class Polled(unittest.TestCase):
    def test_an_item_is_listed_read_and_settled(self) -> None:
        shelf = Shelf(sdk.Item("a", 7, {"shelf.name": "a"}))
        r = Runtime(shelf.adapter())
        listing = r.expect("listing")
        self.assertEqual((keys(listing), listing.final), (["a"], True))
        content = r.take("a")
        self.assertEqual((content.parts[0].inline, content.parts[0].size), (b"content", 7))
        r.say(settle=pb.Settle(location="in", key="a", verdict=pb.VERDICT_DELIVERED))
        self.assertFalse(r.expect("settled").HasField("error"))
        self.assertEqual(shelf.items, {})
        r.say(poll=pb.Poll(location="in"))
        self.assertEqual(keys(r.expect("listing")), [])
        r.hang_up()
        self.assertTrue(shelf.closed)

    def test_nothing_happens_without_a_lease(self) -> None:
        shelf = Shelf(sdk.Item("a"))
        r = Runtime(shelf.adapter(), lease=False)
        r.say(ping=pb.Ping(number=3))
        self.assertEqual(r.expect("pong").number, 3)
        self.assertEqual(shelf.lists, 0)
        r.renew()
        r.expect("listing")
        r.renew(0)
        self.assertTrue(r.lease_ended.wait(20))
        r.say(take=pb.Take(location="in", key="a", inline_max=10))
        self.assertEqual(r.expect("read_failed").error.kind, pb.Error.DISCONNECTED)

    def test_settling_is_tried_until_the_source_confirms(self) -> None:
        shelf = Shelf(sdk.Item("a"))
        shelf.refusals = 1
        r = Runtime(shelf.adapter())
        r.expect("listing")
        r.say(settle=pb.Settle(location="in", key="a", verdict=pb.VERDICT_DELIVERED))
        r.expect("endpoint_state", lambda s: s.state == pb.EndpointState.BACKING_OFF)
        self.assertFalse(r.expect("settled").HasField("error"))
        self.assertEqual(shelf.items, {})

    def test_a_first_listing_waits_until_all_of_it_is_stable(self) -> None:
        r = Runtime(Shelf(sdk.Item("a"), sdk.Item("b", stable_for=0.2)).adapter())
        self.assertEqual(r.expect("left_out").groups[0].names, ["b"])
        self.assertEqual(sorted(keys(r.expect("listing"))), ["a", "b"])

    def test_a_paused_location_lists_only_when_it_is_asked(self) -> None:
        shelf = Shelf(sdk.Item("a"))
        r = Runtime(shelf.adapter(), paused=True, poll_every_ms=10)
        r.expect("endpoint_state", lambda s: s.state == pb.EndpointState.STOPPED)
        self.assertEqual(shelf.lists, 0)
        r.say(poll=pb.Poll(location="in"))
        r.expect("listing")
        self.assertEqual(shelf.lists, 1)
        r.say(pause=pb.Pause(location="in", paused=False))
        for _ in range(3):
            r.expect("listing")

    def test_a_paused_location_reports_items_that_are_not_yet_stable(self) -> None:
        shelf = Shelf()
        r = Runtime(shelf.adapter(), paused=True)
        r.say(poll=pb.Poll(location="in"))
        r.expect("listing")
        shelf.items.update(Shelf(sdk.Item("a", stable_for=3600)).items)
        r.say(poll=pb.Poll(location="in"))
        self.assertEqual([item.key for item in r.expect("listing").held_back], ["a"])
        self.assertEqual(keys(r.expect("listing", lambda listing: listing.final)), [])

    def test_a_failed_listing_is_told_and_tried_again(self) -> None:
        shelf = Shelf()
        shelf.list_error = sdk.Disconnected("no server")
        r = Runtime(shelf.adapter())
        state = r.expect("endpoint_state", lambda s: s.state == pb.EndpointState.BACKING_OFF)
        self.assertEqual((state.error.kind, state.error.text), (pb.Error.DISCONNECTED, "no server"))
        shelf.list_error = None
        r.expect("listing")

    def test_large_content_goes_into_the_spool(self) -> None:
        shelf = Shelf(sdk.Item("a", 5000))
        shelf.content = b"x" * 5000
        r = Runtime(shelf.adapter())
        r.expect("listing")
        with tempfile.TemporaryDirectory() as spool:
            part = r.take("a", spool_dir=spool).parts[0]
            with open(part.spooled, "rb") as file:
                self.assertEqual(file.read(), shelf.content)

    def test_items_are_read_at_the_same_time(self) -> None:
        shelf = Shelf(*map(sdk.Item, "abcd"))
        r = Runtime(shelf.adapter())
        r.expect("listing")
        r.take("a")  # now a worker waits for the next
        together = threading.Barrier(3)

        def open_together(item: sdk.Item) -> sdk.Content:
            together.wait(WITHIN)
            return sdk.body(io.BytesIO(b""))

        shelf.open = open_together  # type: ignore[assignment]
        for key in "bcd":
            r.say(take=pb.Take(location="in", key=key, inline_max=10))
        for _ in "bcd":
            r.expect("content")

    def test_content_of_another_size_is_refused(self) -> None:
        for size, limit in ((8, 100), (7, 6)):
            with self.subTest(size=size, limit=limit):
                r = Runtime(Shelf(sdk.Item("a", size)).adapter())
                r.expect("listing")
                r.say(take=pb.Take(location="in", key="a", inline_max=100, max_bytes=limit))
                self.assertEqual(r.expect("read_failed").error.kind, pb.Error.RETRYABLE)

    def test_unknown_items_and_endpoints_are_answered(self) -> None:
        r = Runtime(Shelf().adapter())
        r.expect("listing")
        r.say(take=pb.Take(location="in", key="x"))
        self.assertEqual(r.expect("read_failed").error.kind, pb.Error.GONE)
        r.say(settle=pb.Settle(location="elsewhere", key="x"))
        self.assertEqual(r.expect("settled").error.kind, pb.Error.DISCONNECTED)

    def test_after_a_drain_items_are_settled_and_not_read(self) -> None:
        shelf = Shelf(sdk.Item("a"), sdk.Item("b"))
        r = Runtime(shelf.adapter())
        r.expect("listing")
        r.say(drain=pb.Drain())
        r.expect("drained")
        r.say(take=pb.Take(location="in", key="a", inline_max=10))
        self.assertEqual(r.expect("read_failed").error.kind, pb.Error.DISCONNECTED)
        r.say(settle=pb.Settle(location="in", key="b", verdict=pb.VERDICT_DELIVERED))
        r.expect("settled")
        self.assertEqual(list(shelf.items), ["a"])
