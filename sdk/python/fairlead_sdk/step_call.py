"""The state of one Process call."""

from __future__ import annotations

import threading
import time
from typing import Iterator, Optional

from . import adapter_pb2 as pb
from .errors import StepError

# A response is sent once it has _RESPONSE_BYTES of results, or after an input if the previous response
# is older than _RESPONSE_EVERY seconds. The runtime treats silence as a hung step.
_RESPONSE_BYTES = 256 << 10
_RESPONSE_EVERY = 1.0


class StepCall:
    """Enforces the limits of a request, and passes results from the step's thread to gRPC's."""

    def __init__(self, request: pb.ProcessRequest) -> None:
        self.request = request
        self.canceled = False
        self._deadline = 0.0
        self._written = 0
        self._batch = pb.ProcessResponse()
        self._batch_bytes = 0
        self._sent_at = time.monotonic()

        self._cond = threading.Condition()  # guards canceled and the fields below
        self._ready: Optional[pb.ProcessResponse] = None  # one at a time, so that memory stays flat
        self._finished = False

    # Called by the step's thread.

    def start_input(self) -> None:
        self._deadline = time.monotonic() + self.request.timeout_ms / 1000

    def interruption(self) -> Optional[StepError]:
        """Returns the reason to stop working on the current input, if there is one."""
        if self.canceled:
            return StepError("canceled by the runtime")
        if time.monotonic() < self._deadline:
            return None
        seconds = self.request.timeout_ms / 1000
        return StepError(f"timed out after {seconds:g}s; raise the step's timeout if the message is just large")

    def charge(self, size: int) -> Optional[StepError]:
        """Accounts for more output, and returns the reason to refuse it, if there is one."""
        if stop := self.interruption():
            return stop
        if self._written + size > self.request.max_bytes:
            return StepError(f"the output does not fit in the node's spool ({self.request.max_bytes} bytes)")
        self._written += size
        return None

    def refund(self, size: int) -> None:
        """Accounts for discarded output, so that one failed input leaves room for the next."""
        self._written -= size

    def send(self, result: pb.StepResult) -> None:
        self._batch.results.append(result)
        self._batch_bytes += result.ByteSize()
        if self._batch_bytes >= _RESPONSE_BYTES:
            self._flush()

    def end_input(self) -> None:
        if time.monotonic() - self._sent_at > _RESPONSE_EVERY:
            self._flush()

    def finish(self) -> None:
        self._flush()
        with self._cond:
            self._finished = True
            self._cond.notify_all()

    def _flush(self) -> None:
        if not self._batch.results:
            return
        with self._cond:
            self._cond.wait_for(lambda: self._ready is None or self.canceled)
            self._ready = self._batch
            self._cond.notify_all()
        self._batch, self._batch_bytes, self._sent_at = pb.ProcessResponse(), 0, time.monotonic()

    # Called by gRPC.

    def cancel(self) -> None:
        with self._cond:
            self.canceled = True
            self._cond.notify_all()

    def responses(self) -> Iterator[pb.ProcessResponse]:
        while True:
            with self._cond:
                self._cond.wait_for(lambda: self._ready is not None or self._finished or self.canceled)
                response, self._ready = self._ready, None
                self._cond.notify_all()
                if response is None or self.canceled:
                    return
            yield response
