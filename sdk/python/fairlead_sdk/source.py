"""Sources, their items and item content."""

from __future__ import annotations

import abc
import enum
import threading
from dataclasses import dataclass, field
from typing import Any, Callable, Iterable, Mapping, Optional, Protocol, Sequence, Union, runtime_checkable

from .dropped import Dropped


class Reader(Protocol):
    """Any object with a read method, such as an open file."""

    def read(self, size: int, /) -> bytes: ...


class SizeKind(enum.Enum):
    """Indicates how reliable an item's size is."""

    LISTED = "listed"
    """Single-part content must be size bytes long, unless size is 0 or -1."""
    EXACT = "exact"
    """The parts total exactly size bytes, even if size is 0."""
    ESTIMATED = "estimated"
    """The size is not checked, so the source's reader must raise if the content is truncated."""


@dataclass(frozen=True)
class Item:
    """An item at a source, without its content."""

    key: str
    """Identifies this version of the item, on every node and across restarts. Derive it without reading
    the content, for example from a file's path, size and time, or from an email's UIDL."""
    size: int = -1
    """The size in bytes, or -1 if it is unknown before reading."""
    context: Mapping[str, str] = field(default_factory=dict)
    """Becomes the message's properties, such as "ftp.name"."""
    size_is: SizeKind = SizeKind.LISTED
    kept: bool = False
    """The source keeps the item after delivery, so it is never settled."""
    stable_for: float = 0.0
    """How long the item must be listed unchanged before it is picked up, in seconds. A new process delays
    its whole first listing by this long, so use a few seconds at most."""
    version: str = ""
    """Must also stay unchanged during stable_for. Use it if the key is the same for all versions."""
    unopened: bool = False
    """A container that has not been unpacked yet. Its items' keys are this key, a slash and a suffix."""
    handle: Any = None
    """For the adapter's own use. It stays in the process and is passed to open and settle."""
    recurring: bool = False
    """The kept item gets a new key from time to time so that it is delivered again. Otherwise new keys
    for the same content count as a restored source."""
    dropped: Sequence[Dropped] = ()
    """The parts and properties of the item that the message does not contain."""
    pending: bool = False
    """The item waits for something other than stable_for, such as a done file. It is treated as unlisted.
    In an ordered location it blocks the items behind it, as does an item that stable_for holds back."""
    record: str = ""
    """Names the record that this item is a version of, such as a path, a row's key or a message key. Versions of
    one record are delivered one at a time, so return them oldest first. A listed item without a record is
    identified by its path or name property. A source that cannot name its records can say why in validation,
    with a method unnamed_records() -> str on its properties."""


@dataclass
class Part:
    """One part of an item's content."""

    reader: Reader
    name: str = ""
    content_type: str = ""


@dataclass
class Content:
    """An item's content, as returned by open. Its parts are read in order, the body first."""

    parts: Iterable[Part]
    close: Callable[[], None] = lambda: None
    """Called once. Any exception other than GivenOnce means that the parts were incomplete."""
    context: Mapping[str, str] = field(default_factory=dict)
    """Added to the item's context. Use it for properties that are known only after opening."""
    dropped: list[Dropped] = field(default_factory=list)
    """Added to the item's dropped. It is read after close, so parts may append to it."""


class _Closable(Reader, Protocol):
    def close(self) -> None: ...


def body(reader: _Closable) -> Content:
    """Returns content with a single part."""
    return Content([Part(reader)], reader.close)


class PolledSource(Protocol):
    """A source that lists its items.

    list is never called concurrently with itself. open and settle may run concurrently with each other
    and with list, for different items, in up to max_in_flight threads.
    """

    def list(self) -> Iterable[Item]:
        """Returns all items at the source, including those listed before. It must either be complete or
        raise, because a missing item is treated as removed. If the server cuts the listing short, yield
        the items and then raise Truncated."""

    def open(self, item: Item) -> Content:
        """Reads an item. Raise Gone if it was removed or has changed."""

    def settle(self, item: Item) -> None:
        """Removes, moves or marks a delivered item, after checking that it has not changed.

        Return only when the source has confirmed; failures are retried. After a change of owner, settle
        is called without open for items that a previous owner delivered.
        """

    def close(self) -> None:
        """Releases the source's resources. Called once, after all other methods."""


@dataclass(frozen=True)
class Omission:
    """An entry at the source that list skipped."""

    name: str
    reason: str
    """Why the entry was skipped. Use identical text for the same reason."""
    unwanted: bool = False
    """The location's settings exclude the entry permanently, for example by a pattern."""
    code: str = ""
    """Identifies the reason for scripts. "unmatched" is for an unwanted entry that a pattern passes over,
    and that the user has not excluded explicitly. It raises an alert if it is new and stays too long."""


@runtime_checkable
class Omitter(Protocol):
    """A polled source that reports the entries that its latest list skipped."""

    def omitted(self) -> Iterable[Omission]: ...


class Verdict(enum.Enum):
    """The runtime's decision about a pushed item."""

    DELIVERED = 1
    """Every port has the message: acknowledge it."""
    SUSPENDED = 2
    """The message will not be delivered: dead-letter it or set it aside."""
    RETRY = 3
    """The message cannot be delivered now: return it to the broker for redelivery."""


@dataclass
class Delivery:
    """An item from a queue or pushed source, with the functions to read and settle it."""

    item: Item
    open: Callable[[], Content]
    """Reads the content. Called at most once."""
    settle: Callable[[Verdict, str], None]
    """Passes the verdict, and the reason for a suspension, to the broker. Called at most once."""
    withdraw: Callable[[], None] = field(default=lambda: None, init=False)
    """A PushedSource calls this when the broker reclaims the item. The pending deliver call then raises."""
    offered: Callable[[], None] = field(default=lambda: None)
    """Called once no later item can reach the runtime first. A PushedSource waits for this call, or for deliver
    to raise, before it delivers the next version of a record."""


Deliver = Callable[[Delivery], Verdict]
"""Passes an item to the runtime and returns when it is settled. An exception means that it was not
settled and the broker must redeliver it. The call blocks while max_in_flight items are in flight."""


class Queue(Protocol):
    """A source that hands out one message at a time, such as a broker's consumer. Declare it with pulled.
    It may also be a Recaller or an Examiner."""

    def next(self, stop: threading.Event) -> Optional[Delivery]:
        """Waits for a message. Returns None once stop is set, which happens when a pause or drain begins.
        It may also return None after a short wait, and is then called again.

        The SDK calls it whenever the location has room for another message, and never concurrently with
        itself. After an exception, the SDK reports it, backs off and calls next again.

        The SDK calls each delivery's settle once, concurrently with next and other deliveries. The verdict
        is RETRY for a message that it could not pass on. If settle raises, or the location closes first,
        the broker must redeliver the message, with the same key. A message can wait hours for its
        destination, so keep the broker from reclaiming it.

        If Env.ordered is set, next is called only after the previous settle has returned. It must then
        return a redelivered message before any later one.
        """

    def close(self) -> None:
        """Releases the queue's resources. Called once, after next has returned."""


class PushedSource(Protocol):
    """A source whose client library delivers items through callbacks. A Queue is simpler to write."""

    def run(self, deliver: Deliver, stop: threading.Event) -> None:
        """Receives items until stop is set, and calls deliver for each one, from any number of threads.

        stop is set when a drain or pause begins; deliveries in flight continue. After a pause, run is
        called again.
        """

    def close(self) -> None:
        """Releases the source's resources. Called once, after run has returned."""


@runtime_checkable
class Recaller(Protocol):
    """A queue or pushed source that can find its suspended items again."""

    def recall(self, key: str) -> Delivery:
        """Finds the suspended item with this key. Settling it with DELIVERED removes it from where it is
        kept; other verdicts leave it there. Raise Gone if it no longer exists."""


@dataclass(frozen=True)
class Backlog:
    """A broker's count of the messages that a location has yet to settle."""

    count: int
    only_unfetched: bool = False
    """count omits the messages that consumers hold. The runtime adds its own."""
    consumed: int = 0
    """A running total of the messages that have left the backlog, if the broker has one."""


class BacklogCounter(abc.ABC):
    """The base class of a queue or pushed source that can ask its broker how many messages wait."""

    @abc.abstractmethod
    def backlog(self) -> Backlog:
        """Called every few seconds from a thread of its own. It must apply a timeout. An exception only
        makes the backlog unknown."""


Source = Union[PolledSource, PushedSource]
