"""The counters and gauges of an endpoint, which travel with each Pong."""

from __future__ import annotations

import logging
import math
import re
import threading

from . import adapter_pb2 as pb

MAX_ENDPOINT_METRICS = 32
MAX_PROCESS_METRICS = 4096
_NAME = re.compile(r"[a-z][a-z0-9_]{0,63}")


class Metrics:
    """Implements Env.add_counter and Env.set_gauge. Safe for concurrent use."""

    def __init__(self, endpoint: pb.Endpoint, log: "logging.LoggerAdapter[logging.Logger]") -> None:
        self._endpoint = endpoint
        self._log = log
        self._lock = threading.Lock()
        self._values: dict[tuple[str, bool], float] = {}
        self._warned = False

    def add_counter(self, name: str, n: float) -> None:
        self._record(name, n, counter=True)

    def set_gauge(self, name: str, value: float) -> None:
        self._record(name, value, counter=False)

    def current(self) -> list[pb.Metric]:
        e = self._endpoint
        with self._lock:
            return [
                pb.Metric(endpoint=e.name, receive=e.receive, name=name, counter=counter, value=value)
                for (name, counter), value in self._values.items()
            ]

    def _record(self, name: str, value: float, counter: bool) -> None:
        try:
            self._store(name, float(value), counter)
        except (TypeError, ValueError, OverflowError) as err:  # a metric must not fail a delivery
            if not self._warned:
                self._warned = True
                self._log.warning("ignoring metric", extra={"metric": name, "error": str(err)})

    def _store(self, name: str, value: float, counter: bool) -> None:
        if not _NAME.fullmatch(name):
            raise ValueError(f"the name must match {_NAME.pattern}")
        if not math.isfinite(value):
            raise ValueError("the value must be finite")
        if counter and value < 0:
            raise ValueError("a counter cannot decrease")
        key = (name, counter)
        with self._lock:
            if key not in self._values and len(self._values) == MAX_ENDPOINT_METRICS:
                raise ValueError(f"an endpoint can have at most {MAX_ENDPOINT_METRICS} metrics")
            if counter:
                value += self._values.get(key, 0.0)
            self._values[key] = value
