"""Receive locations that offer items one by one."""

from __future__ import annotations

import queue
import threading
import time
from typing import Generic, Optional, TypeVar, Union

from . import adapter_pb2 as pb
from .backlog import report_backlog
from .endpoint import BACKING_OFF, IDLE, STOPPED, Backoff, Location
from .errors import AdapterError, Disconnected, Gone, Permanent
from .polling import wire_item
from .scope import Scope
from .source import BacklogCounter, Delivery, PushedSource, Queue, Recaller, SizeKind, Verdict
from .spool import INLINE_CAP, Reading, ContentTooLarge
from .wire import error_text, source_key, wire_key
from .workers import Workers

S = TypeVar("S", bound=Union[PushedSource, Queue])

_MAX_RECALLS = 4096

# How long to wait for the deliveries of a failed run. They usually end with the connection, but some
# may wait hours for their destination and must not block new items.
DELIVERIES_SECONDS = 10.0

_VERDICTS = {
    pb.VERDICT_DELIVERED: Verdict.DELIVERED,
    pb.VERDICT_SUSPENDED: Verdict.SUSPENDED,
    pb.VERDICT_RETRY: Verdict.RETRY,
}


class _Withdrawn:
    """Withdraws an offer. If always is set, this applies even after the content was taken."""

    def __init__(self, always: bool, why: str) -> None:
        self.always = always
        self.why = why


_Event = Union[pb.Take, pb.Settle, _Withdrawn]


class _Held:
    """A delivery that has been offered to the runtime, with its event queue."""

    def __init__(self, delivery: Delivery, stop: Optional[threading.Event]) -> None:
        self.delivery = delivery
        self.stop = stop  # of the call to run that delivered the item; None for a recalled item
        self.events: "queue.SimpleQueue[_Event]" = queue.SimpleQueue()
        self.opened = False  # the content has been read, which can happen only once
        self.failed: Optional[Exception] = None  # the read error
        self.reclaimed = False  # the broker has taken the item back

    def withdraw(self) -> None:
        """Implements Delivery.withdraw."""
        self.reclaimed = True
        self.events.put(_Withdrawn(True, "the broker reclaimed the item"))


def _not_held(key: str) -> Exception:
    return Disconnected(f"item {key!r} is not currently held; the source will redeliver it")


class OfferingLocation(Location, Generic[S]):
    """Offers, settles and recalls items. A subclass gets them from its source, in _consume."""

    def __init__(self, session: Scope, config: pb.Endpoint, source: S) -> None:
        super().__init__(session, config)
        self._source = source
        # The maximum size of content sent with an offer. It drops to 0 once an item exceeds its declared size.
        self._inline_max = min(config.offer_inline_max, INLINE_CAP)
        # Recalled items have their own slots, because in an ordered location the items queued behind
        # a recalled one may occupy all the regular slots.
        self._recallers = Workers(f"recall {self.name}", config.max_in_flight, self.log)
        self._counter = threading.Thread(target=report_backlog, args=(self, source), daemon=True)

        # Guards the fields below, and signals free slots and pause changes.
        self._cond = threading.Condition()
        self._free = 1 if config.ordered else max(1, config.max_in_flight)
        self._held: dict[str, _Held] = {}
        self._recalls: set[str] = set()
        self._stop = threading.Event()  # for the current call to run
        self._in_flight: dict[threading.Event, int] = {}  # number of deliveries per call to run
        self._settle_failed = False  # the survival of the current run is no longer evidence of health

    # Called by the main loop.

    def poll(self) -> None:
        """Does nothing, because a pushed source is never polled."""

    def pause(self, on: bool) -> None:
        with self._cond:
            if self.paused == on:
                return
            self.paused = on
            if on:
                self._stop_taking("the location is paused")
            self._cond.notify_all()
        self.report(IDLE)  # reported as STOPPED while paused

    def drain(self) -> None:
        with self._cond:
            self._stop_taking("the handler is draining")
            self._cond.notify_all()
        self._recallers.expedite()
        super().drain()

    def _stop_taking(self, why: str) -> None:
        self._stop.set()
        always = self.session.over.is_set()
        for held in self._held.values():
            held.events.put(_Withdrawn(always, why))

    def take(self, take: pb.Take) -> None:
        self._dispatch(take.key, take)

    def settle(self, settle: pb.Settle) -> None:
        self._dispatch(settle.key, settle)

    def _dispatch(self, key: str, event: Union[pb.Take, pb.Settle]) -> None:
        with self._cond:
            if held := self._held.get(key):
                self.session.begin_one()  # the consumer of the event calls end_one
                held.events.put(event)
                return
        self._refuse(key, event)

    def _refuse(self, key: str, event: Union[pb.Take, pb.Settle]) -> None:
        if isinstance(event, pb.Take):
            self.reply_read_failed(key, _not_held(key))
        else:
            self.reply_settled(key, _not_held(key))

    def close(self) -> None:
        self._source.close()

    def end(self, until: float) -> None:
        if self._counter.is_alive():
            self._counter.join(max(0.0, until - time.monotonic()))
        self._recallers.close(until)
        super().end(until)

    # Receiving.

    def run(self) -> None:
        if self.paused:
            self.report(IDLE)
        if not self.session.await_lease():
            return
        if isinstance(self._source, BacklogCounter):
            self._counter.start()
        retry = Backoff()
        while self._await_unpaused():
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
            wait = max(retry.next(), self.throttle.left())
            with self._cond:
                self._cond.wait_for(lambda: self.paused or self.session.draining.is_set(), wait)
        self.report(STOPPED)

    def _await_unpaused(self) -> bool:
        """Waits while the location is paused. Returns False if a drain has begun."""
        with self._cond:
            self._cond.wait_for(lambda: not self.paused or self.session.draining.is_set())
            self._stop = threading.Event()
            return not self.session.draining.is_set()

    def _receive(self, retry: Backoff) -> Optional[Exception]:
        """Calls _consume once. Returns the error that ended it, or None for a pause or drain."""
        stop, self._settle_failed = self._stop, False

        # Delay the idle report, because a run that fails immediately was never connected.
        idle_timer = threading.Timer(1.0, lambda: None if stop.is_set() or self._settle_failed else self.report(IDLE))
        idle_timer.daemon = True
        idle_timer.start()
        err: Exception = Exception("the source stopped unexpectedly")
        try:
            self._consume(stop, retry)
        except Exception as e:
            err = e
        idle_timer.cancel()
        if stop.is_set():
            return None  # deliveries in flight continue in their own threads
        with self._cond:
            self._cond.wait_for(
                lambda: not self._in_flight.get(stop) or self.session.over.is_set(), DELIVERIES_SECONDS
            )
            stop.set()  # reject late deliveries
        return err

    def _consume(self, stop: threading.Event, retry: Backoff) -> None:
        """Receives items until stop is set."""
        raise NotImplementedError

    def _take_slot(self, stop: threading.Event) -> None:
        """Waits until the location may offer another item. Raises if stop is set first."""
        with self._cond:
            self._cond.wait_for(lambda: self._free > 0 or stop.is_set())
            if stop.is_set():
                raise Disconnected("the location is not accepting new items")
            self._free -= 1
            self._in_flight[stop] = self._in_flight.get(stop, 0) + 1

    def _release_slot(self, stop: threading.Event) -> None:
        with self._cond:
            self._free += 1
            self._in_flight[stop] -= 1
            if not self._in_flight[stop]:
                del self._in_flight[stop]
            self._cond.notify_all()

    def _deliver_in_slot(self, delivery: Delivery, stop: threading.Event, retry: Backoff) -> Verdict:
        self.session.lease.check()
        verdict = self._offer(delivery, stop)
        if not stop.is_set():
            retry.reset()
            self.report(IDLE)
        return verdict

    def _offer(self, delivery: Delivery, stop: Optional[threading.Event]) -> Verdict:
        """Offers an item and serves the runtime's requests until it is settled. A pause or drain withdraws
        the offer unless the runtime has already taken the item."""
        key = wire_key(delivery.item.key)
        held = _Held(delivery, stop)
        delivery.withdraw = held.withdraw
        with self._cond:
            self._recalls.discard(key)
            if key in self._held:
                raise ValueError(f"item {key!r} is already being delivered")
            self._held[key] = held
        try:
            offer = pb.Offer(location=self.name, item=wire_item(key, delivery.item))
            offer.item.exact_size = delivery.item.size_is is SizeKind.EXACT
            if 0 <= delivery.item.size <= self._inline_max and self._inline_max:
                self._read_inline(key, held, offer)
            if (stop is not None and stop.is_set()) or self.session.draining.is_set():
                raise Disconnected("the location is not accepting new items")
            self.session.out.put(pb.FromAdapter(offer=offer))
            delivery.offered()
            return self._serve_requests(key, held, taken=offer.HasField("content"))
        finally:
            self._drop(key, held)

    def _serve_requests(self, key: str, held: _Held, taken: bool) -> Verdict:
        """Serves requests for one item. A drain waits only for requests that have already arrived."""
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
        """Removes a delivery and rejects any requests that reached it too late."""
        with self._cond:
            if self._held.get(key) is held:
                del self._held[key]
        while not held.events.empty():
            event = held.events.get()
            if not isinstance(event, _Withdrawn):
                self._refuse(key, event)
                self.session.end_one()

    def _read_inline(self, key: str, held: _Held, offer: pb.Offer) -> None:
        """Reads the content for the offer. If that fails, the item is offered without content, and a later
        Take gets the error."""
        held.opened = True
        how = Reading(held.delivery.item, self._inline_max, self._inline_max, pushed=True)
        try:
            content = self.read(how, held.delivery.open)
            content.location, content.key = self.name, key
            offer.content.CopyFrom(content)
        except ContentTooLarge as err:
            # The broker will redeliver the item, and it will then go through the spool.
            held.failed, self._inline_max = err, 0
            self.log.warning("item content exceeds its declared size; no longer sending content inline with offers")
        except Exception as err:
            held.failed = err

    def _read(self, take: pb.Take, held: _Held) -> None:
        if held.opened:
            again = Disconnected("the item can be read only once per offer; settle it with RETRY for redelivery")
            self.reply_read_failed(take.key, held.failed or again)
            return
        held.opened = True
        until = time.monotonic() + 3600
        how = Reading(held.delivery.item, take.inline_max, take.max_bytes, take.spool_dir, pushed=True, until=until)
        try:
            self.reply_content(take.key, self.read(how, held.delivery.open))
        except Exception as err:
            self.reply_read_failed(take.key, err)

    def _settle(self, key: str, held: _Held, settle: pb.Settle) -> Verdict:
        """Passes the verdict to the source without retrying: after a failure, the broker redelivers the item."""
        err: Optional[Exception] = None
        verdict = _VERDICTS.get(settle.verdict)
        try:
            if verdict is None:
                raise Permanent(f"unknown verdict {settle.verdict}; is the runtime newer than the adapter?")
            of = verdict
            self.call("settle", lambda: held.delivery.settle(of, settle.reason))
        except Exception as e:
            err = e
            self._report_settle_failure(held, e)
        # Drop the delivery before replying, because the same key may be offered again immediately.
        self._drop(key, held)
        self.reply_settled(key, err)
        if err is not None or verdict is None:
            raise err or AssertionError
        return verdict

    def _report_settle_failure(self, held: _Held, err: Exception) -> None:
        """Shows that the source did not accept a verdict. The next delivery that succeeds clears the error."""
        if held.stop is None or held.stop.is_set() or held.reclaimed or isinstance(err, Gone):
            return
        self._settle_failed = True
        kind = Disconnected if isinstance(err, Disconnected) else AdapterError
        self.report(BACKING_OFF, kind(f"settle: {error_text(err)}"))

    # Recalling.

    def recall(self, key: str) -> None:
        if not isinstance(self._source, Recaller):
            refused: Optional[Exception] = Permanent(
                "this adapter cannot recall suspended items; "
                "discard the suspended message, then submit the item again"
            )
        elif self.session.draining.is_set():
            refused = Disconnected("the handler is draining")
        else:
            with self._cond:
                if key not in self._held and key not in self._recalls and len(self._recalls) < _MAX_RECALLS:
                    self._recalls.add(key)
                    source = self._source
                    self._recallers.submit(lambda: self._deliver_recalled(key, source))
                    return
                refused = None  # already held or being recalled
                if len(self._recalls) >= _MAX_RECALLS:
                    refused = Disconnected(f"this location is already recalling {_MAX_RECALLS} items; try again later")
        self.reply_recalled(key, refused)

    def _deliver_recalled(self, key: str, source: Recaller) -> None:
        """Finds the item at the source and delivers it, even during a pause."""
        err: Optional[Exception] = None
        try:
            with self.session.in_flight():
                if self.session.draining.is_set():
                    raise Disconnected("the handler is draining")
                own = source_key(key)
                delivery = self.call("recall", lambda: source.recall(own))
                if wire_key(delivery.item.key) != key:
                    raise Permanent(f"adapter bug: recall returned item {delivery.item.key!r} instead of {key!r}")
        except Exception as e:
            err = e
        # Unregister the recall before replying, because the runtime may immediately recall the key again.
        if err is not None:
            with self._cond:
                self._recalls.discard(key)
        self.reply_recalled(key, err)
        if err is not None:
            return
        try:
            self._offer(delivery, None)
        except Exception as e:
            self.log.info("recalled item was not settled", extra={"key": key, "error": error_text(e)})


class PushedLocation(OfferingLocation[PushedSource]):
    def _consume(self, stop: threading.Event, retry: Backoff) -> None:
        def deliver(delivery: Delivery) -> Verdict:
            if not delivery.item.key:
                raise Permanent("adapter bug: a Delivery needs an item key")
            self._take_slot(stop)
            try:
                return self._deliver_in_slot(delivery, stop, retry)
            finally:
                self._release_slot(stop)

        self.call_unless_throttled("run", lambda: self._source.run(deliver, stop))
