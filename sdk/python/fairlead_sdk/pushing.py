"""A receive location whose source is handed its items."""

from __future__ import annotations

import queue
import threading
import time
from typing import TYPE_CHECKING, Optional, Union

from . import adapter_pb2 as pb
from .endpoint import BACKING_OFF, IDLE, STOPPED, Backoff, Location
from .errors import Disconnected, Permanent
from .polling import wire_item
from .source import Delivery, PushedSource, Recaller, Verdict
from .spool import INLINE_CAP, Reading, TooMuch
from .wire import error_text, source_key, wire_key
from .workers import Workers

if TYPE_CHECKING:
    from .session import Session

_MOST_RECALLS = 4096

# How long the end of a failed run's deliveries is waited for. They usually end with the connection, but
# some may wait for their destination for hours, and must not delay the receiving of others.
DELIVERIES_SECONDS = 10.0

_VERDICTS = {
    pb.VERDICT_DELIVERED: Verdict.DELIVERED,
    pb.VERDICT_SUSPENDED: Verdict.SUSPENDED,
    pb.VERDICT_RETRY: Verdict.RETRY,
}


class _Withdrawn:
    """The item is not to be taken any more; always: also if its content has been."""

    def __init__(self, always: bool, why: str) -> None:
        self.always = always
        self.why = why


_Event = Union[pb.Take, pb.Settle, _Withdrawn]


class _Held:
    """A delivery that the runtime knows of, and what happens to it."""

    def __init__(self, delivery: Delivery) -> None:
        self.delivery = delivery
        self.events: "queue.SimpleQueue[_Event]" = queue.SimpleQueue()
        self.opened = False  # the content was read, once and for all
        self.failed: Optional[Exception] = None  # in vain


def _not_held(key: str) -> Exception:
    return Disconnected(f"item {key!r} is not held at present: the source will offer it again")


class PushedLocation(Location):
    def __init__(self, session: "Session", config: pb.Endpoint, source: PushedSource) -> None:
        super().__init__(session, config)
        self._source = source
        # The size up to which content goes with its offer; 0 when an item had more than it said.
        self._inline_max = min(config.offer_inline_max, INLINE_CAP)
        # Items that are brought back have slots of their own: all others may be taken by items that
        # wait for one of these, where order is kept.
        self._recallers = Workers(f"recall {self.name}", config.max_in_flight, self.log)

        # Guards what follows, and wakes whoever waits for a slot, a pause or its end.
        self._cond = threading.Condition()
        self._free = 1 if config.ordered else max(1, config.max_in_flight)
        self._held: dict[str, _Held] = {}
        self._recalls: set[str] = set()
        self._stop = threading.Event()  # of the present call of run
        self._under_way: dict[threading.Event, int] = {}  # deliveries, by their call of run

    # What the main loop calls.

    def poll(self) -> None:
        """Does nothing: the source says by itself what it has."""

    def pause(self, on: bool) -> None:
        with self._cond:
            if self.paused == on:
                return
            self.paused = on
            if on:
                self._stop_taking("the location is paused")
            self._cond.notify_all()
        self.report(IDLE)  # stopped while it is paused

    def drain(self) -> None:
        with self._cond:
            self._stop_taking("the handler is draining")
            self._cond.notify_all()
        self._recallers.hurry()
        super().drain()

    def _stop_taking(self, why: str) -> None:
        self._stop.set()
        always = self.session.over.is_set()
        for held in self._held.values():
            held.events.put(_Withdrawn(always, why))

    def take(self, take: pb.Take) -> None:
        self._tell(take.key, take)

    def settle(self, settle: pb.Settle) -> None:
        self._tell(settle.key, settle)

    def _tell(self, key: str, event: Union[pb.Take, pb.Settle]) -> None:
        with self._cond:
            if held := self._held.get(key):
                self.session.begin_one()  # whoever gets the event ends it
                held.events.put(event)
                return
        self._refuse(key, event)

    def _refuse(self, key: str, event: Union[pb.Take, pb.Settle]) -> None:
        if isinstance(event, pb.Take):
            self.say_read_failed(key, _not_held(key))
        else:
            self.say_settled(key, _not_held(key))

    def close(self) -> None:
        self._source.close()

    def end(self, until: float) -> None:
        self._recallers.close(until)
        super().end(until)

    # Receiving.

    def run(self) -> None:
        if self.paused:
            self.report(IDLE)
        if not self.session.await_lease():
            return
        retry = Backoff()
        while self._await_turn():
            started = time.monotonic()
            err = self._receive(retry)
            if self.session.draining.is_set():
                break
            if err is None:
                retry.reset()
                continue  # paused
            if time.monotonic() - started > 60:
                retry.reset()
            self.report(BACKING_OFF, err)
            with self._cond:
                self._cond.wait_for(lambda: self.paused or self.session.draining.is_set(), retry.next())
        self.report(STOPPED)

    def _await_turn(self) -> bool:
        """Returns True as soon as the location is not paused, False at a drain."""
        with self._cond:
            self._cond.wait_for(lambda: not self.paused or self.session.draining.is_set())
            self._stop = threading.Event()
            return not self.session.draining.is_set()

    def _receive(self, retry: Backoff) -> Optional[Exception]:
        """Calls run once. Returns why it ended, None for a pause or a drain."""
        stop = self._stop

        def deliver(delivery: Delivery) -> Verdict:
            verdict = self._deliver(delivery, stop)
            if not stop.is_set():
                retry.reset()
                self.report(IDLE)
            return verdict

        # A run that fails at once was never connected: idle is reported later.
        works = threading.Timer(1.0, lambda: None if stop.is_set() else self.report(IDLE))
        works.daemon = True
        works.start()
        err: Exception = Exception("the source ended by itself")
        try:
            self.call("run", lambda: self._source.run(deliver, stop))
        except Exception as e:
            err = e
        works.cancel()
        if stop.is_set():
            return None  # deliveries under way go on by themselves
        with self._cond:
            self._cond.wait_for(
                lambda: not self._under_way.get(stop) or self.session.over.is_set(), DELIVERIES_SECONDS
            )
            stop.set()  # for a delivery that comes too late
        return err

    def _deliver(self, delivery: Delivery, stop: threading.Event) -> Verdict:
        """The deliver that the adapter gets."""
        if not delivery.item.key:
            raise Permanent("delivery without a key")
        with self._cond:
            self._cond.wait_for(lambda: self._free > 0 or stop.is_set())
            if stop.is_set():
                raise Disconnected("the location takes up nothing now")
            self._free -= 1
            self._under_way[stop] = self._under_way.get(stop, 0) + 1
        try:
            self.session.lease.check()
            return self._offer(delivery, stop)
        finally:
            with self._cond:
                self._free += 1
                self._under_way[stop] -= 1
                if not self._under_way[stop]:
                    del self._under_way[stop]
                self._cond.notify_all()

    def _offer(self, delivery: Delivery, stop: threading.Event) -> Verdict:
        """Makes the item known, and follows the runtime's wishes until its verdict is settled. Until
        the runtime takes up the item a pause or a drain withdraws it."""
        key = wire_key(delivery.item.key)
        held = _Held(delivery)
        delivery.withdraw = lambda: held.events.put(_Withdrawn(True, "its broker has taken it back"))
        with self._cond:
            self._recalls.discard(key)
            if key in self._held:
                raise ValueError(f"item {key!r} is being delivered already")
            self._held[key] = held
        try:
            offer = pb.Offer(location=self.name, item=wire_item(key, delivery.item))
            if 0 <= delivery.item.size <= self._inline_max and self._inline_max:
                self._read_inline(key, held, offer)
            if stop.is_set() or self.session.draining.is_set():
                raise Disconnected("the location takes up nothing now")
            self.session.out.put(pb.FromAdapter(offer=offer))
            return self._follow(key, held, taken=offer.HasField("content"))
        finally:
            self._drop(key, held)

    def _follow(self, key: str, held: _Held, taken: bool) -> Verdict:
        """A drain waits for what the runtime has asked for, and not for what it will ask."""
        while True:
            event = held.events.get()
            if isinstance(event, _Withdrawn):
                if event.always or not taken:
                    raise Disconnected(event.why)
                continue
            try:
                if isinstance(event, pb.Settle):
                    return self._settle(key, held, event)
                self._read(event, held)
                taken = True
            finally:
                self.session.end_one()

    def _drop(self, key: str, held: _Held) -> None:
        """Forgets a delivery, and answers what reached it after its end."""
        with self._cond:
            if self._held.get(key) is held:
                del self._held[key]
        while not held.events.empty():
            event = held.events.get()
            if not isinstance(event, _Withdrawn):
                self._refuse(key, event)
                self.session.end_one()

    def _read_inline(self, key: str, held: _Held, offer: pb.Offer) -> None:
        """Reads the content for the offer. If that fails, the item is offered all the same, and who
        takes it hears of the error."""
        held.opened = True
        how = Reading(held.delivery.item, self._inline_max, self._inline_max, pushed=True)
        try:
            content = self.call("read", lambda: how.content(held.delivery.open))
            content.location, content.key = self.name, key
            offer.content.CopyFrom(content)
        except TooMuch as err:
            # It comes again, and is then read in the way that has room for it.
            held.failed, self._inline_max = err, 0
            self.log.warning("an item has more content than its size says: no content goes with offers any more")
        except Exception as err:
            held.failed = err

    def _read(self, take: pb.Take, held: _Held) -> None:
        if held.opened:
            again = Disconnected("the item can be read once per offer: give it back with RETRY")
            self.say_read_failed(take.key, held.failed or again)
            return
        held.opened = True
        until = time.monotonic() + 3600
        how = Reading(held.delivery.item, take.inline_max, take.max_bytes, take.spool_dir, pushed=True, until=until)
        try:
            self.say_content(take.key, self.call("read", lambda: how.content(held.delivery.open)))
        except Exception as err:
            self.say_read_failed(take.key, err)

    def _settle(self, key: str, held: _Held, settle: pb.Settle) -> Verdict:
        """Tells the source once: with its connection it loses the item, and offers it anew."""
        err: Optional[Exception] = None
        verdict = _VERDICTS.get(settle.verdict)
        try:
            if verdict is None:
                raise Permanent(f"unknown verdict {settle.verdict}; is the runtime newer than the adapter?")
            of = verdict
            self.call("settle", lambda: held.delivery.settle(of, settle.reason))
        except Exception as e:
            err = e
        # Not held any more when the runtime hears of it: the next offer has to find room.
        self._drop(key, held)
        self.say_settled(key, err)
        if err is not None or verdict is None:
            raise err or AssertionError
        return verdict

    # Bringing items back.

    def recall(self, key: str) -> None:
        if not isinstance(self._source, Recaller):
            refused: Optional[Exception] = Permanent(
                "this adapter cannot bring items back: "
                "discard the suspended message, then submit the item again"
            )
        elif self.session.draining.is_set():
            refused = Disconnected("the handler is draining")
        else:
            with self._cond:
                if key not in self._held and key not in self._recalls and len(self._recalls) < _MOST_RECALLS:
                    self._recalls.add(key)
                    source = self._source
                    self._recallers.submit(lambda: self._bring_back(key, source))
                    return
                refused = None  # it is on its way already
                if len(self._recalls) >= _MOST_RECALLS:
                    refused = Disconnected(f"{_MOST_RECALLS} items are being brought back: ask again later")
        self.say_recalled(key, refused)

    def _bring_back(self, key: str, source: Recaller) -> None:
        """Has the source find the item, and delivers it: also during a pause."""
        err: Optional[Exception] = None
        try:
            with self.session.under_way():
                if self.session.draining.is_set():
                    raise Disconnected("the handler is draining")
                own = source_key(key)
                delivery = self.call("recall", lambda: source.recall(own))
                if wire_key(delivery.item.key) != key:
                    raise Permanent(f"the adapter brought back the item {delivery.item.key!r} instead of {key!r}")
        except Exception as e:
            err = e
        # The recall is over before the runtime hears of its outcome: the next may come at once.
        if err is not None:
            with self._cond:
                self._recalls.discard(key)
        self.say_recalled(key, err)
        if err is not None:
            return
        try:
            self._offer(delivery, threading.Event())
        except Exception as e:
            self.log.info("item that was brought back is not settled", extra={"key": key, "error": error_text(e)})
