"""Inspects an endpoint before it is deployed, for fairlead validate --live."""

from __future__ import annotations

import logging
import threading
from typing import Any, Protocol, runtime_checkable

from . import adapter_pb2 as pb
from .adapter import Adapter, Env
from .logs import Log
from .properties import decode
from .sink import ConnectionChecker
from .wire import clean, error_text

_MAX_REASONS = 50
_CONNECTION_STEP = "check the connection"
_NOT_EXAMINED = (
    "the connection was not tested: the adapter cannot check more than its settings without receiving or sending"
)


class Examination:
    """Collects the findings of an Examiner. It is thread-safe."""

    def __init__(self, most: int = 10, write_test: bool = False) -> None:
        self.write_test = write_test
        """Whether a sink may write and then delete a test file that consumers ignore."""
        self.found = pb.Examination()
        self._max_items = most
        self._lock = threading.Lock()
        self._rejected: dict[str, pb.Examination.Rejected] = {}

    def step(self, name: str, detail: str) -> None:
        """Records a step, such as "log in", and its result. Neither may contain a secret."""
        with self._lock:
            self.found.steps.add(name=name, detail=clean(detail))

    def warn(self, text: str) -> None:
        """Records a problem that does not prevent the endpoint from working."""
        text = clean(text)
        with self._lock:
            if text not in self.found.warnings and len(self.found.warnings) < _MAX_REASONS:
                self.found.warnings.append(text)

    def take(self, name: str, size: int = -1, modified: float = 0.0) -> None:
        """Records an item that would be picked up. Call it in item order. modified is a Unix timestamp."""
        with self._lock:
            self.found.count += 1
            if len(self.found.items) < self._max_items:
                self.found.items.add(name=clean(name), size=size, modified_ms=int(modified * 1000))

    def reject(self, name: str, reason: str) -> None:
        """Records an item that would be skipped. Use identical text for the same reason."""
        reason = clean(reason)
        with self._lock:
            if reason not in self._rejected:
                if len(self._rejected) == _MAX_REASONS:
                    return
                self._rejected[reason] = self.found.rejected.add(reason=reason)
            rejected = self._rejected[reason]
            rejected.count += 1
            if len(rejected.names) < self._max_items:
                rejected.names.append(clean(name))

    def fail(self, name: str, err: Exception) -> None:
        with self._lock:
            self.found.steps.add(name=name, problem=error_text(err))


@runtime_checkable
class Examiner(Protocol):
    """A source or sink that can inspect its server without changing anything."""

    def examine(self, x: Examination) -> None:
        """Called once after the endpoint is opened, and followed only by close. If it raises, the report
        ends with that error and still includes the earlier findings."""


class _Warnings(logging.Handler):
    """Adds the warnings from an endpoint's log to the examination."""

    def __init__(self, x: Examination) -> None:
        super().__init__(logging.WARNING)
        self._x = x

    def emit(self, record: logging.LogRecord) -> None:
        self._x.warn(record.getMessage())


def examine(adapter: Adapter, request: pb.ExamineRequest) -> pb.Examination:
    x = Examination(max(request.most, 0), request.write_test)
    log = logging.Logger("examination")
    log.addHandler(_Warnings(x))
    e = request.endpoint
    env = Env(endpoint=e.name, log=Log(log, {}), ordered=e.ordered, max_in_flight=max(1, e.max_in_flight))
    side = adapter.receive if e.receive else adapter.send
    try:
        if side is None:
            raise ValueError(f"adapter {adapter.name} cannot {'receive' if e.receive else 'send'}")
        endpoint: Any = side.open(decode(side.properties, e.properties), env)
    except Exception as err:
        x.fail("open", err)
        return x.found
    step = "examine"
    try:
        if isinstance(endpoint, Examiner):
            endpoint.examine(x)
        elif adapter.receive is side and adapter.receive.is_polled:
            step = "list"
            items = list(endpoint.list())
            x.step("list", f"{len(items)} items")
            for item in items:
                x.take(item.key, item.size)
        elif isinstance(endpoint, ConnectionChecker):
            step = _CONNECTION_STEP
            _examine_connection(endpoint, x)
        else:
            x.warn(_NOT_EXAMINED)
    except Exception as err:
        x.fail(step, err)
    finally:
        endpoint.close()
    return x.found


def _examine_connection(sink: ConnectionChecker, x: Examination) -> None:
    try:
        sink.check_connection()
    except NotImplementedError:
        x.warn(_NOT_EXAMINED)
    else:
        x.step(_CONNECTION_STEP, "passed")
