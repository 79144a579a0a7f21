"""What a receive location is made of: sources, their items and the items' content."""

from __future__ import annotations

import enum
import threading
from dataclasses import dataclass, field
from typing import Any, Callable, Iterable, Mapping, Protocol, Union, runtime_checkable


class Reader(Protocol):
    """Anything with read, such as an open file."""

    def read(self, size: int, /) -> bytes: ...


class SizeKind(enum.Enum):
    """How far an item's size can be relied on."""

    LISTED = "listed"
    """Content of one part has to have size bytes, unless that is 0 or -1."""
    EXACT = "exact"
    """All parts together have size bytes, also if that is 0."""
    ESTIMATED = "estimated"
    """Nothing is compared: the source's own reader has to fail if the content ends early."""


@dataclass(frozen=True)
class Item:
    """What a source offers before it is read."""

    key: str
    """The stable identity of this very version of the item, the same on every node and after
    every restart, without reading the content: path, size and time of a file, the UIDL of a mail."""
    size: int = -1
    """Bytes, -1 if not known before reading."""
    context: Mapping[str, str] = field(default_factory=dict)
    """Becomes the message's properties, such as "ftp.name"."""
    size_is: SizeKind = SizeKind.LISTED
    kept: bool = False
    """The source keeps the item after delivery: it is never settled."""
    stable_for: float = 0.0
    """Seconds for which the item has to be listed unchanged before it is taken. All items of a new
    process's first listing wait so long: keep it to seconds."""
    version: str = ""
    """What else must not change meanwhile, where the key is that of all versions."""
    unopened: bool = False
    """It holds others that are not known yet, whose keys will be this one's, a slash and more."""
    handle: Any = None
    """The adapter's own: it stays in the process and comes back in open and settle."""
    recurring: bool = False
    """The kept item gets a new key from time to time so that it is delivered again. Otherwise new keys
    for the same content count as a restored source."""


@dataclass
class Part:
    """One part of an item's content."""

    reader: Reader
    name: str = ""
    content_type: str = ""


@dataclass
class Content:
    """What open returns: parts to be read in order, the body first."""

    parts: Iterable[Part]
    close: Callable[[], None] = lambda: None
    """Called once. Its error means that the parts were not complete, unless it is GivenOnce."""
    context: Mapping[str, str] = field(default_factory=dict)
    """Added to the item's, for what is known only after opening."""


class _Closable(Reader, Protocol):
    def close(self) -> None: ...


def body(reader: _Closable) -> Content:
    """The content of an item that has one part."""
    return Content([Part(reader)], reader.close)


class PolledSource(Protocol):
    """One endpoint that is asked what it has.

    list is never called twice at the same time; open and settle may run at the same time as each
    other and as list, for different items, in up to max_in_flight threads.
    """

    def list(self) -> Iterable[Item]:
        """Everything that the source now holds, whether listed before or not. It must be complete
        or fail: an item that is missing counts as gone."""

    def open(self, item: Item) -> Content:
        """Reads one item. Gone: it is not there any more, or is another version."""

    def settle(self, item: Item) -> None:
        """Removes, moves or marks a delivered item, after a look that it is the one that was read.
        It returns only when the source has confirmed, and is tried again until it does. After a
        change of owner it is called for an item that an earlier owner has read."""

    def close(self) -> None:
        """Frees what the source holds. Called once, after everything else."""


@dataclass(frozen=True)
class Omission:
    """One entry that a source has and that is not offered."""

    name: str
    reason: str
    """The same words for all entries that have the same reason."""
    unwanted: bool = False
    """The location's settings leave it out for good, such as by a pattern."""


@runtime_checkable
class Omitter(Protocol):
    """A polled source that can tell what its latest list has left out."""

    def omitted(self) -> Iterable[Omission]: ...


class Verdict(enum.Enum):
    """What became of a pushed item."""

    DELIVERED = 1
    """Every port has it: acknowledge it."""
    SUSPENDED = 2
    """It will not be delivered: dead-letter it, or leave it aside."""
    RETRY = 3
    """Not now: give it back so that it is offered again."""


@dataclass
class Delivery:
    """One item of a pushed source."""

    item: Item
    open: Callable[[], Content]
    """Reads the content. Called at most once."""
    settle: Callable[[Verdict, str], None]
    """Tells the broker, with the reason of a suspension. Called at most once."""
    withdraw: Callable[[], None] = field(default=lambda: None, init=False)
    """Call it when the broker has taken the item back: deliver then ends with an error."""


Deliver = Callable[[Delivery], Verdict]
"""Hands one item to the runtime and returns when its fate is settled. An exception means that it
was not settled, and the broker has to offer it again. It waits while max_in_flight is used up."""


class PushedSource(Protocol):
    """One endpoint that is handed items, such as a queue's consumer."""

    def run(self, deliver: Deliver, stop: threading.Event) -> None:
        """Receives until stop is set, and calls deliver for every item, from as many threads as it
        likes. stop is set by a drain and by a pause, after which run is called again; deliveries
        under way go on meanwhile."""

    def close(self) -> None:
        """Frees what the source holds. Called once, after run has returned."""


@runtime_checkable
class Recaller(Protocol):
    """A pushed source whose suspended items can be brought back."""

    def recall(self, key: str) -> Delivery:
        """Finds the item that was put aside under this key. DELIVERED then removes it from where
        it lies, the other verdicts leave it there. Gone: it is not there any more."""


Source = Union[PolledSource, PushedSource]
