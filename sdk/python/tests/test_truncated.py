from __future__ import annotations

import unittest

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb

from .runtime import Runtime
from .test_polled import MemorySource, keys


class CappedSource(MemorySource):
    """Lists at most two items."""

    def list(self):
        yield from [*self.items.values()][:2]
        if len(self.items) > 2:
            raise sdk.Truncated("the server lists only 2 items")


def backing_off(state):
    return state.state == pb.EndpointState.BACKING_OFF


class Truncated(unittest.TestCase):
    def test_listed_items_are_picked_up_and_others_are_not_gone(self):
        r = Runtime(CappedSource(*(sdk.Item(key, 7) for key in "abc")).adapter())
        listing = r.expect("listing")
        self.assertEqual((keys(listing), listing.truncated), (["a", "b"], True))
        self.assertIn("only 2 items", r.expect("endpoint_state", backing_off).error.text)
        r.send(settle=pb.Settle(location="in", key="c", verdict=pb.VERDICT_DELIVERED))
        self.assertEqual(r.expect("settled").error.kind, pb.Error.DISCONNECTED)
        r.take("a")
        r.send(settle=pb.Settle(location="in", key="a", verdict=pb.VERDICT_DELIVERED))
        r.expect("settled")
        r.send(poll=pb.Poll(location="in"))
        self.assertEqual(keys(r.expect("listing", lambda listing: not listing.truncated)), ["b", "c"])
        r.hang_up()

    def test_nothing_is_listed_if_order_matters_or_items_are_kept(self):
        for ordered, kept in ((True, False), (False, True)):
            source = CappedSource(*(sdk.Item(key, 7, kept=kept) for key in "abc"))
            r = Runtime(source.adapter(), ordered=ordered)
            r.expect("endpoint_state", backing_off)
            del source.items["a"]
            r.send(poll=pb.Poll(location="in"))
            self.assertEqual(keys(r.expect("listing")), ["b", "c"])
            r.hang_up()
