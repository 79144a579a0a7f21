"""A receive location with a Queue."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import re
import threading
from typing import Iterator, Optional

from . import adapter_pb2 as pb
from .endpoint import Backoff
from .errors import Permanent
from .pushing import OfferingLocation
from .scope import Scope
from .source import Delivery, Queue, Verdict
from .wire import error_text

# Such a key changes on redelivery. A Queue cannot report that its broker has reclaimed a message, so both
# copies would be delivered.
_ONCE_KEY = re.compile(r"once:[0-9a-fA-F-]{32,36}(#|$)")

# The delay before a failed offer returns to its broker, which may redeliver it immediately.
_REQUEUE_SECONDS = 1.0

_STOP_CHECK_SECONDS = 0.1


class PulledLocation(OfferingLocation[Queue]):
    def __init__(self, session: Scope, config: pb.Endpoint, source: Queue) -> None:
        super().__init__(session, config, source)
        self._locked_keys: set[str] = set()  # guarded by _cond

    def _consume(self, stop: threading.Event, retry: Backoff) -> None:
        while not stop.is_set():
            self._take_slot(stop)  # before next, so that messages wait at the broker
            delivery = None
            try:
                delivery = self._next(stop)
            finally:
                if delivery is None:
                    self._release_slot(stop)
            if delivery is not None:
                self._start_delivery(delivery, stop, retry)

    def _start_delivery(self, delivery: Delivery, stop: threading.Event, retry: Backoff) -> None:
        """Waits for the offer of an item that has a record, because the next message may be a newer version."""
        offered = threading.Event()
        delivery = dataclasses.replace(delivery, offered=offered.set)
        self.workers.submit(functools.partial(self._deliver, delivery, stop, retry))
        while delivery.item.record and not stop.is_set():
            if offered.wait(_STOP_CHECK_SECONDS):
                return

    def _next(self, stop: threading.Event) -> Optional[Delivery]:
        delivery = self.call_unless_throttled("next", lambda: self._source.next(stop))
        if delivery is None:
            return None
        key = delivery.item.key
        if not key or _ONCE_KEY.match(key):
            self._requeue(delivery)
            raise Permanent(f"adapter bug: a Queue needs an item key that is the same on redelivery, not {key!r}")
        return delivery

    def _deliver(self, delivery: Delivery, stop: threading.Event, retry: Backoff) -> None:
        """Passes a message to the runtime, and returns it to the broker if it gets no verdict."""
        settled = False

        def settle(verdict: Verdict, reason: str) -> None:
            nonlocal settled
            settled = True
            delivery.settle(verdict, reason)

        with self._lock_key(delivery):
            try:
                self._deliver_in_slot(dataclasses.replace(delivery, settle=settle), stop, retry)
            except Exception as err:
                if not stop.wait(_REQUEUE_SECONDS):
                    self.log.warning("message was not settled", extra=_about(delivery, err))
                if not settled:
                    self._requeue(delivery)
            finally:
                delivery.offered()
                self._release_slot(stop)

    @contextlib.contextmanager
    def _lock_key(self, delivery: Delivery) -> Iterator[None]:
        """Waits for other deliveries of a key, which end with the session at the latest. A broker can redeliver
        a message before settle has returned, and the runtime accepts only one offer per key."""
        key = delivery.item.key
        with self._cond:
            if key in self._locked_keys:
                delivery.offered()  # the first copy has its place in the order
            self._cond.wait_for(lambda: key not in self._locked_keys)
            self._locked_keys.add(key)
        try:
            yield
        finally:
            with self._cond:
                self._locked_keys.remove(key)
                self._cond.notify_all()

    def _requeue(self, delivery: Delivery) -> None:
        if self.session.over.is_set():
            return  # closing the queue returns its messages
        try:
            with self.session.in_flight():
                self.call("settle", lambda: delivery.settle(Verdict.RETRY, ""))
        except Exception as err:
            self.log.warning("cannot return a message to its queue", extra=_about(delivery, err))


def _about(delivery: Delivery, err: Exception) -> dict[str, str]:
    return {"key": delivery.item.key, "error": error_text(err)}
