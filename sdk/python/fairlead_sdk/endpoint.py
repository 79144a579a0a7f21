"""Base classes for receive locations and send ports."""

from __future__ import annotations

import random
import threading
import time
from typing import Callable, Iterable, Optional, TypeVar

from . import adapter_pb2 as pb
from .errors import AdapterError, Permanent
from .logs import logger
from .scope import Scope
from .source import Content
from .spool import Reading
from .throttle import Throttle
from .wire import clean, error_text, wire_error
from .workers import Workers

T = TypeVar("T")

IDLE = pb.EndpointState.IDLE
POLLING = pb.EndpointState.POLLING
BACKING_OFF = pb.EndpointState.BACKING_OFF
STOPPED = pb.EndpointState.STOPPED

# The maximum number of distinct reasons for dropped parts that an endpoint logs.
_MAX_LOGGED_DROPS = 100
_MAX_WARNINGS = 32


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
    def __init__(self, session: Scope, config: pb.Endpoint) -> None:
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
        self._warnings: dict[str, str] = {}
        # The error given to Env.report_error overrides a healthy state, so _own keeps the state to return to.
        self._background: Optional[BaseException] = None
        self._own: tuple["pb.EndpointState.State", Optional[BaseException]] = (IDLE, None)
        self.throttle = Throttle()
        self._drops_lock = threading.Lock()
        self._logged_drops: set[str] = set()

    def call(self, what: str, of: Callable[[], T]) -> T:
        """Runs an adapter method, provided the lease is valid."""
        self.session.lease.check()
        try:
            return of()
        except (AdapterError, OSError) as err:
            self.throttle.note(err)
            raise
        except Exception as err:
            self.log_unexpected(what, err)
            raise

    def log_unexpected(self, what: str, err: Exception) -> None:
        self.log.error("adapter raised an unexpected exception", exc_info=err, extra={"call": what})

    def call_unless_throttled(self, what: str, of: Callable[[], T]) -> T:
        """Runs a method that starts new work. Work that has begun, such as a settle or a publish, continues
        during a pause, because delaying it prolongs doubt."""
        self.throttle.check()
        return self.call(what, of)

    def log_dropped(self, dropped: Iterable[pb.Dropped]) -> None:
        """Logs the first occurrence of each reason, because a location may keep no history."""
        for d in dropped:
            with self._drops_lock:
                if d.reason in self._logged_drops or len(self._logged_drops) >= _MAX_LOGGED_DROPS:
                    continue
                self._logged_drops.add(d.reason)
            self.log.info(
                "part of a message is not forwarded; further cases with this reason are not logged",
                extra={"part": d.name, "reason": d.reason},
            )

    def report_error(self, err: Optional[BaseException]) -> None:
        """Implements Env.report_error."""
        with self._report_lock:
            if err is not None or self._background is not None:
                self._background = err
                self._report(*self._own)

    def report(self, state: "pb.EndpointState.State", err: Optional[BaseException] = None) -> None:
        """Sends the endpoint's state to the runtime if it has changed."""
        with self._report_lock:
            self._report(state, err)

    def repeat_report(self) -> None:
        """Reports an error or warning again, because the runtime resets the state of an endpoint that opens."""
        with self._report_lock:
            self._state, self._text = IDLE, ""
            self._report(*self._own)

    def note(self, text: str) -> None:
        """Implements Env.note."""
        with self._report_lock:
            if text != self._noted:
                self._noted = text
                if text:
                    self.log.warning("%s", text)
                if self._state == IDLE:
                    self._report(IDLE, None)

    def set_warnings(self, warnings: dict[str, str]) -> None:
        """Replaces the warnings, which are keyed by code."""
        with self._report_lock:
            if warnings != self._warnings:
                self._warnings = dict(warnings)
                self._report(*self._own)

    def _report(self, state: "pb.EndpointState.State", err: Optional[BaseException]) -> None:
        self._own = (state, err)
        if self._background is not None and state in (IDLE, POLLING):
            state, err = BACKING_OFF, self._background
        idle = err is None and state == IDLE and not self.paused
        if idle and self._warnings:
            err = Permanent("; also, ".join(sorted(self._warnings.values())))
        elif idle and self._noted:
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
        if idle and self._warnings:
            update.error.code = clean(",".join(sorted(self._warnings)))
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


class BackgroundError:
    """Passes errors and warnings to an endpoint, which does not exist until the adapter has opened it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._endpoint: Optional[Endpoint] = None
        self._err: Optional[BaseException] = None
        self._warnings: dict[str, str] = {}

    def warn(self, code: str, text: str) -> None:
        """Implements Env.warn_about."""
        with self._lock:
            self._warnings.pop(code, None)
            if text and len(self._warnings) < _MAX_WARNINGS:
                self._warnings[code] = text
            if self._endpoint is not None:
                self._endpoint.set_warnings(self._warnings)

    def set(self, err: Optional[BaseException]) -> None:
        with self._lock:
            self._err = err
            if self._endpoint is not None:
                self._endpoint.report_error(err)

    def attach(self, endpoint: Endpoint) -> None:
        with self._lock:
            self._endpoint = endpoint
            endpoint.report_error(self._err)
            endpoint.set_warnings(self._warnings)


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

    def read(self, how: Reading, open_item: Callable[[], Content]) -> pb.Content:
        """Reads an item's content."""
        content = self.call_unless_throttled("read", lambda: how.content(open_item))
        self.log_dropped(content.dropped)
        return content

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
