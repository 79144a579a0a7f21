"""Adapter declarations."""

from __future__ import annotations

import json
import logging
import re
from dataclasses import dataclass, field
from typing import Any, Callable, Iterator, Optional, Sequence, TypeVar

from . import properties as props
from .sink import Sink
from .source import PolledSource, PushedSource, Queue
from .steps import StepType

_NAME = r"[a-z][a-z0-9]*(-[a-z0-9]+)*"

P = TypeVar("P")


@dataclass(frozen=True)
class Env:
    """The environment in which an endpoint runs."""

    endpoint: str
    """The name of the receive location or send port."""
    log: "logging.LoggerAdapter[logging.Logger]"
    """Writes to the node's log and adds the endpoint's name. Do not log secrets."""
    host: str = ""
    node: str = ""
    cluster: str = ""
    """A unique cluster ID, even among clusters with the same name."""
    epoch: int = 0
    """The fencing token of the current owner. Each later owner has a higher epoch."""
    ordered: bool = False
    """The source must preserve the order of its items."""
    max_in_flight: int = 1
    note: Callable[[str], None] = lambda text: None
    """Shows operators a notice about a healthy endpoint. Empty text clears it."""
    changed: Callable[[], None] = lambda: None
    """Notifies the SDK that a polled source has new items, which triggers an immediate poll."""
    former_names: Sequence[str] = ()
    """Previous names of the endpoint. Anything marked at the server under one of them belongs to it."""
    report_error: Callable[[Optional[BaseException]], None] = lambda err: None
    """Shows an error that stops progress and that no method raises, such as a failure of background work.
    The endpoint counts as failing, which raises an alert, until this is called with None."""
    add_counter: Callable[[str, float], None] = lambda name, n: None
    """Adds to a counter in the node's /metrics. A name matches [a-z][a-z0-9_]{0,63}, and an endpoint can
    have 32 metrics. Invalid calls are ignored, and the first one is logged."""
    set_gauge: Callable[[str, float], None] = lambda name, value: None
    """Sets a gauge in the node's /metrics. Names and limits are as for add_counter."""
    warn_about: Callable[[str, str], None] = lambda code, text: None
    """Raises an alert about an endpoint that works but needs an operator. It replaces the warning with the
    same code, such as "key-expires", and empty text clears it. An endpoint can have 32 warnings."""


@dataclass(frozen=True)
class Receiver:
    """The receiving side of an adapter: the result of polled, pulled or pushed."""

    properties: type[Any]
    open: Callable[[Any, Env], Any]
    is_polled: bool
    exclusive: bool
    suspended_at: Sequence[str] = ()
    is_pulled: bool = False


@dataclass(frozen=True)
class Sender:
    """The sending side of an adapter: the result of sends."""

    properties: type[Any]
    open: Callable[[Any, Env], Sink]
    probes: bool
    one_part: bool


def polled(
    properties: type[P],
    open: Callable[[P, Env], PolledSource],
    *,
    exclusive: bool = False,
    suspended_at: Sequence[str] = (),
) -> Receiver:
    """Returns the receiving side for a PolledSource. open opens the source for one endpoint.

    Set exclusive if two processes reading the same endpoint would receive duplicates. Its host must
    then be clustered.

    suspended_at tells operators where to find a suspended item. {{PROPERTY}} expands to an endpoint
    property, and {{item.key}} to the item's key. The first text whose properties are all set is used.
    """
    return Receiver(properties, open, True, exclusive, suspended_at)


def pulled(
    properties: type[P],
    open: Callable[[P, Env], Queue],
    *,
    exclusive: bool = False,
    suspended_at: Sequence[str] = (),
) -> Receiver:
    """Returns the receiving side for a Queue. The arguments are the same as for polled. The SDK runs the
    deliveries concurrently or in order, and lets them finish during a pause or drain."""
    return Receiver(properties, open, False, exclusive, suspended_at, is_pulled=True)


def pushed(
    properties: type[P],
    open: Callable[[P, Env], PushedSource],
    *,
    exclusive: bool = False,
    suspended_at: Sequence[str] = (),
) -> Receiver:
    """Returns the receiving side for a PushedSource. The arguments are the same as for polled."""
    return Receiver(properties, open, False, exclusive, suspended_at)


def sends(
    properties: type[P], open: Callable[[P, Env], Sink], *, probes: bool = False, one_part: bool = False
) -> Sender:
    """Returns the sending side. open opens the sink for one endpoint.

    Set probes if the sinks implement Prober, and one_part if they reject multipart messages.
    """
    return Sender(properties, open, probes, one_part)


@dataclass(frozen=True)
class Adapter:
    """Describes an adapter. At least one of receive, send and steps must be set."""

    name: str
    version: str
    summary: str
    receive: Optional[Receiver] = None
    send: Optional[Sender] = None
    context: Sequence[str] = field(default_factory=tuple)
    """The context properties that the adapter sets on its items, such as webdav.name. Fairlead reads an
    item's name, size and time from NAME.name, NAME.size (bytes) and NAME.modified (RFC 3339)."""
    steps: Sequence[StepType] = ()
    """The processing steps that the executable provides; see step."""

    def problems(self) -> list[str]:
        """Validates the declaration and returns any problems."""
        found = []
        if not re.fullmatch(_NAME, self.name):
            found.append(f"name {self.name!r} must consist of lowercase letters, digits and single dashes")
        if not re.fullmatch(r"\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?", self.version):
            found.append(f"version {self.version!r} must be a semantic version such as 1.2.0")
        if not self.summary.strip():
            found.append("summary is empty; describe the adapter in one sentence")
        if self.receive is None and self.send is None and not self.steps:
            found.append("neither receive nor send is set, and steps is empty")
        found += self._step_problems()
        sides: list[Receiver | Sender | StepType | None] = [self.receive, self.send, *self.steps]
        for side in sides:
            try:
                if side is not None:
                    props.schema(side.properties)
            except (TypeError, ValueError, NameError) as err:
                found.append(f"properties: {err}")
        return found

    def _step_problems(self) -> Iterator[str]:
        seen = set()
        for step in self.steps:
            if not re.fullmatch(_NAME, step.name):
                yield f"step name {step.name!r} must consist of lowercase letters, digits and single dashes"
            elif step.name in seen:
                yield f"step {step.name} is declared twice"
            elif not step.summary.strip():
                yield f"step {step.name} has no summary; describe it in one sentence"
            seen.add(step.name)

    def receive_schema(self) -> bytes:
        assert self.receive is not None
        schema = props.schema(self.receive.properties)
        if reads := getattr(self.receive.properties, "READS", None):  # see x-fairlead-reads in docs/protocol.md
            schema["x-fairlead-reads"] = dict(reads)
        if self.context:
            schema["x-fairlead-context"] = list(self.context)
        if self.receive.suspended_at:
            schema["x-fairlead-suspended-at"] = list(self.receive.suspended_at)
        return json.dumps(schema).encode()

    def send_schema(self) -> bytes:
        assert self.send is not None
        schema = props.schema(self.send.properties)
        if writes := getattr(self.send.properties, "WRITES", None):  # see x-fairlead-writes in docs/protocol.md
            schema["x-fairlead-writes"] = dict(writes)
        if self.send.one_part:
            schema["x-fairlead-one-part"] = True
        return json.dumps(schema).encode()
