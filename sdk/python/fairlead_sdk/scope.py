"""The state that a session shares with its endpoints."""

from __future__ import annotations

import contextlib
import threading
from typing import Iterator, Optional

from .lease import Lease
from .outbox import Outbox
from .workers import Job, Workers


class Scope:
    """The lease, the outgoing messages and the operations in flight. It knows nothing about endpoints."""

    def __init__(self, lease: Lease) -> None:
        self.lease = lease
        self.out = Outbox()
        self.draining = threading.Event()  # no new work is accepted
        self.over = threading.Event()
        self._idle = threading.Condition()
        self._in_flight = 0

    def await_lease(self) -> bool:
        return self.lease.wait(lambda: self.draining.is_set() or self.over.is_set())

    def submit(self, workers: Workers, job: Job, after: float = 0.0) -> None:
        """Runs a job on workers and counts it as in flight, so that a drain waits for it."""

        def work() -> None:
            try:
                job()
            finally:
                self.end_one()

        self.begin_one()
        workers.submit(work, after)

    @contextlib.contextmanager
    def in_flight(self) -> Iterator[None]:
        """Counts the block as in flight, so that a drain waits for it."""
        self.begin_one()
        try:
            yield
        finally:
            self.end_one()

    def begin_one(self) -> None:
        """Counts an operation as in flight until the matching end_one."""
        with self._idle:
            self._in_flight += 1

    def end_one(self) -> None:
        with self._idle:
            self._in_flight -= 1
            self._idle.notify_all()

    def await_idle(self, within: Optional[float] = None) -> None:
        with self._idle:
            self._idle.wait_for(lambda: not self._in_flight or self.over.is_set(), within)

    def mark_over(self) -> bool:
        """Ends all waits. Returns False if the session was already over."""
        with self._idle:
            if self.over.is_set():
                return False
            self.over.set()
            self.draining.set()
            self._idle.notify_all()
            return True
