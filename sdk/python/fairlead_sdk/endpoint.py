"""Base classes for receive locations and send ports."""

from __future__ import annotations

import random
import threading
import time
from typing import TYPE_CHECKING, Callable, Optional, TypeVar

from . import adapter_pb2 as pb
from .errors import AdapterError
from .logs import logger
from .wire import error_text, wire_error
from .workers import Workers

if TYPE_CHECKING:
    from .session import Session

T = TypeVar("T")

IDLE = pb.EndpointState.IDLE
POLLING = pb.EndpointState.POLLING
BACKING_OFF = pb.EndpointState.BACKING_OFF
STOPPED = pb.EndpointState.STOPPED


class Backoff:
    """Exponential backoff with jitter: 50% to 100% of 1s, 2s, 4s and so on."""

    def __init__(self, limit: float = 60.0) -> None:
        self._limit = max(limit, 60.0)
        self._tries = 0

    def next(self) -> float:
        pause = min(2.0 ** min(self._tries, 16), self._limit)
        self._tries += 1
        return pause * random.uniform(0.5, 1.0)

    def reset(self) -> None:
        self._tries = 0


class Endpoint:
    def __init__(self, session: "Session", config: pb.Endpoint) -> None:
        self.session = session
        self.name = config.name
        self.receive = config.receive
        self.log = logger(endpoint=config.name, side="receive" if config.receive else "send")
        self.workers = Workers(config.name, config.max_in_flight, self.log)
        self.paused = config.receive and config.paused
        self._report_lock = threading.Lock()  # held while a report is queued, to keep their order
        self._state = IDLE
        self._text = ""
        self._noted = ""

    def call(self, what: str, of: Callable[[], T]) -> T:
        """Runs an adapter method, provided the lease is valid."""
        self.session.lease.check()
        try:
            return of()
        except (AdapterError, OSError):
            raise
        except Exception:
            self.log.exception("adapter raised an unexpected exception", extra={"call": what})
            raise

    def report(self, state: "pb.EndpointState.State", err: Optional[BaseException] = None) -> None:
        """Sends the endpoint's state to the runtime if it has changed."""
        with self._report_lock:
            self._report(state, err)

    def note(self, text: str) -> None:
        """Implements Env.note."""
        with self._report_lock:
            if text != self._noted:
                self._noted = text
                if text:
                    self.log.warning("%s", text)
                if self._state == IDLE:
                    self._report(IDLE, None)

    def _report(self, state: "pb.EndpointState.State", err: Optional[BaseException]) -> None:
        if err is None and state == IDLE and self._noted:
            err = AdapterError(self._noted)
        text = error_text(err) if err else ""
        if self.paused:
            state = STOPPED  # any error comes from an operation requested during the pause
        was = self._state
        if (was, self._text) == (state, text):
            return
        self._state, self._text = state, text
        if state == BACKING_OFF:
            self.log.warning("endpoint is backing off", extra={"error": text})
        elif was == BACKING_OFF and state != STOPPED:
            self.log.info("endpoint recovered")
        update = pb.EndpointState(endpoint=self.name, receive=self.receive, state=state, error=wire_error(err))
        self.session.out.answer(pb.FromAdapter(endpoint_state=update))

    def drain(self) -> None:
        """Stops accepting new work. Called after session.draining is set."""
        self.workers.expedite()

    def end(self, until: float) -> None:
        """Shuts down the endpoint when the session ends."""
        if not self.workers.close(until):
            self.log.warning("timed out waiting for the adapter to finish")
            return  # do not close resources that running jobs still use
        try:
            self.close()
        except Exception as err:
            self.log.warning("endpoint closed with an error", extra={"error": error_text(err)})

    def close(self) -> None:
        raise NotImplementedError


class Location(Endpoint):
    """A receive location. The request methods run in the main loop and must not block."""

    def start(self) -> None:
        thread = threading.Thread(target=self._run, name=f"run {self.name}", daemon=True)
        self._thread = thread
        thread.start()

    def _run(self) -> None:
        try:
            self.run()
        except Exception:
            self.log.exception("internal SDK error in a receive location")

    def end(self, until: float) -> None:
        self._thread.join(max(0.0, until - time.monotonic()))
        super().end(until)

    def run(self) -> None:
        """Runs the location until a drain begins."""
        raise NotImplementedError

    def poll(self) -> None:
        raise NotImplementedError

    def pause(self, on: bool) -> None:
        raise NotImplementedError

    def recall(self, key: str) -> None:
        raise NotImplementedError

    def take(self, take: pb.Take) -> None:
        raise NotImplementedError

    def settle(self, settle: pb.Settle) -> None:
        raise NotImplementedError

    # Replies.

    def reply_content(self, key: str, content: pb.Content) -> None:
        content.location, content.key = self.name, key
        self.session.out.answer(pb.FromAdapter(content=content))

    def reply_read_failed(self, key: str, err: BaseException) -> None:
        failed = pb.ReadFailed(location=self.name, key=key, error=wire_error(err))
        self.session.out.answer(pb.FromAdapter(read_failed=failed))

    def reply_settled(self, key: str, err: Optional[BaseException]) -> None:
        settled = pb.Settled(location=self.name, key=key, error=wire_error(err))
        self.session.out.answer(pb.FromAdapter(settled=settled))

    def reply_recalled(self, key: str, err: Optional[BaseException]) -> None:
        recalled = pb.Recalled(location=self.name, key=key, error=wire_error(err))
        self.session.out.answer(pb.FromAdapter(recalled=recalled))
