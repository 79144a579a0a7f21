"""An endpoint's thread pool, with up to max_in_flight threads."""

from __future__ import annotations

import heapq
import itertools
import logging
import threading
import time
from typing import Callable

Job = Callable[[], None]


class Workers:
    """Runs jobs in the order in which they are due. Threads are started on demand."""

    def __init__(self, name: str, size: int, log: "logging.LoggerAdapter[logging.Logger]") -> None:
        self._name = name
        self._size = max(size, 1)
        self._log = log
        self._cond = threading.Condition()
        self._jobs: list[tuple[float, int, Job]] = []
        self._order = itertools.count()
        self._threads: list[threading.Thread] = []
        self._idle = 0
        self._closed = False

    def submit(self, job: Job, after: float = 0.0) -> None:
        """Schedules a job to run after a delay in seconds."""
        with self._cond:
            heapq.heappush(self._jobs, (time.monotonic() + after, next(self._order), job))
            if len(self._jobs) > self._idle and len(self._threads) < self._size and not self._closed:
                thread = threading.Thread(target=self._work, name=self._name, daemon=True)
                self._threads.append(thread)
                thread.start()
            self._cond.notify()

    @property
    def waiting(self) -> int:
        with self._cond:
            return len(self._jobs)

    def expedite(self) -> None:
        """Makes all jobs due now."""
        with self._cond:
            self._jobs = [(0.0, order, job) for _, order, job in self._jobs]
            heapq.heapify(self._jobs)
            self._cond.notify_all()

    def close(self, until: float) -> bool:
        """Drops queued jobs and waits for running ones. Returns False if any is still running at until."""
        with self._cond:
            self._closed = True
            self._jobs.clear()
            self._cond.notify_all()
        for thread in self._threads:
            thread.join(max(0.0, until - time.monotonic()))
        return not any(thread.is_alive() for thread in self._threads)

    def _next(self) -> Job | None:
        with self._cond:
            self._idle += 1
            try:
                while not self._closed:
                    wait = self._jobs[0][0] - time.monotonic() if self._jobs else None
                    if wait is not None and wait <= 0:
                        return heapq.heappop(self._jobs)[2]
                    self._cond.wait(wait)
                return None
            finally:
                self._idle -= 1

    def _work(self) -> None:
        while job := self._next():
            try:
                job()
            except Exception:
                self._log.exception("internal SDK error in a worker job")
