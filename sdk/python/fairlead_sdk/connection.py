"""Adds the result of a sink's connection check to its failures."""

from __future__ import annotations

import threading
from typing import Callable, Optional

from . import adapter_pb2 as pb
from .errors import AdapterError, Disconnected, Throttled, is_unanswered
from .wire import classify, error_text


class _StillFailing(Disconnected):
    """A message was not sent because the check has failed again."""

    def __init__(self, failure: Exception) -> None:
        super().__init__(error_text(failure))
        self.failure = failure


class Connection:
    """The latest connection check of one port. It is thread-safe."""

    def __init__(self, check: Callable[[], bool]) -> None:
        """check returns False if the endpoint cannot be tested."""
        self._check = check
        self._lock = threading.Lock()  # held during a check
        self._finished = 0
        self._passed = False
        self._failure: Optional[Exception] = None

    def require(self) -> None:
        """Repeats a check that has failed. Sending instead would put a message in doubt."""
        if self._failure is not None:
            _, failure = self.run()
            if failure is not None:
                raise _StillFailing(failure)

    def explain(self, err: Exception) -> pb.Error:
        """Converts the error of a send or publish, with a check if its kind leaves the cause open."""
        error = classify(err)
        if isinstance(err, _StillFailing):
            error.check = pb.Error.CHECK_FAILED
            error.unreached, error.throttled = is_unanswered(err.failure), isinstance(err.failure, Throttled)
        elif error.kind == pb.Error.RETRYABLE:
            passed, failure = self.run()
            if failure is not None:
                both = AdapterError(f"{error.text}; the connection check failed too: {error_text(failure)}")
                error.check, error.text = pb.Error.CHECK_FAILED, error_text(both)
            elif passed:
                error.check = pb.Error.CHECK_PASSED
        return error

    def run(self) -> tuple[bool, Optional[Exception]]:
        """Runs a check, or shares the result of one in progress, because sends tend to fail together."""
        before = self._finished
        with self._lock:
            if self._finished == before:
                try:
                    self._passed, self._failure = self._check(), None
                except Exception as err:
                    self._passed, self._failure = False, err
                self._finished += 1
            return self._passed, self._failure
