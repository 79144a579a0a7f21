"""The declaration of an adapter."""

from __future__ import annotations

import json
import logging
import re
from dataclasses import dataclass, field
from typing import Any, Callable, Optional, Sequence, TypeVar

from . import properties as props
from .sink import Sink
from .source import PolledSource, PushedSource

P = TypeVar("P")


@dataclass(frozen=True)
class Env:
    """What an endpoint gets from the SDK besides its properties."""

    endpoint: str
    """The name of the receive location or send port."""
    log: "logging.LoggerAdapter[logging.Logger]"
    """Goes into the node's log, with the endpoint's name. It must not be given secrets."""
    host: str = ""
    node: str = ""
    cluster: str = ""
    """Identifies the cluster among all others, also among those of its name."""
    epoch: int = 0
    """The fencing token of the ownership: larger at every owner after this one."""
    ordered: bool = False
    """The source is to give its items in their order."""
    max_in_flight: int = 1
    note: Callable[[str], None] = lambda text: None
    """Tells operators what they should know about an endpoint that works."""
    changed: Callable[[], None] = lambda: None
    """Says that a polled source has something new: it is listed at once."""
    former_names: Sequence[str] = ()
    """Earlier names of a receive location. What was marked at the source with one of them is this location's."""


@dataclass(frozen=True)
class Receiver:
    """The receiving side of an adapter: the result of polled or pushed."""

    properties: type[Any]
    open: Callable[[Any, Env], Any]
    is_polled: bool
    exclusive: bool
    suspended_at: Sequence[str] = ()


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
    """Makes the receiving side from a function that opens a source for one endpoint. exclusive:
    two processes reading the same endpoint would take items twice, so its host must be clustered.
    suspended_at: where a suspended item lies, for people. {{PROPERTY}} stands for a property of the
    endpoint, {{item.key}} for the item's key; the first text applies whose properties have values."""
    return Receiver(properties, open, True, exclusive, suspended_at)


def pushed(
    properties: type[P],
    open: Callable[[P, Env], PushedSource],
    *,
    exclusive: bool = False,
    suspended_at: Sequence[str] = (),
) -> Receiver:
    """As polled, for sources that are handed their items."""
    return Receiver(properties, open, False, exclusive, suspended_at)


def sends(
    properties: type[P], open: Callable[[P, Env], Sink], *, probes: bool = False, one_part: bool = False
) -> Sender:
    """Makes the sending side from a function that opens a sink for one endpoint. probes: its sinks
    can tell what has arrived. one_part: they refuse messages of several parts."""
    return Sender(properties, open, probes, one_part)


@dataclass(frozen=True)
class Adapter:
    """One kind of endpoint, delivered as one executable, fairlead-adapter-NAME."""

    name: str
    version: str
    summary: str
    receive: Optional[Receiver] = None
    send: Optional[Sender] = None
    context: Sequence[str] = field(default_factory=tuple)
    """The names of its items' context properties, such as webdav.name. NAME.name, NAME.size (bytes)
    and NAME.modified (RFC 3339) are what an item is known by everywhere."""

    def problems(self) -> list[str]:
        """The mistakes of the adapter's author."""
        found = []
        if not re.fullmatch(r"[a-z][a-z0-9]*(-[a-z0-9]+)*", self.name):
            found.append(f"name {self.name!r}: want lower case letters, digits and single dashes")
        if not re.fullmatch(r"\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?", self.version):
            found.append(f"version {self.version!r}: want a semantic version such as 1.2.0")
        if not self.summary.strip():
            found.append("summary is empty: want one sentence")
        if self.receive is None and self.send is None:
            found.append("neither receive nor send is set")
        for side in (self.receive, self.send):
            try:
                if side is not None:
                    props.schema(side.properties)
            except (TypeError, ValueError, NameError) as err:
                found.append(f"properties: {err}")
        return found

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
        if self.send.one_part:
            schema["x-fairlead-one-part"] = True
        return json.dumps(schema).encode()
