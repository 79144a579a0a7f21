"""Sinks and the messages that they send."""

from __future__ import annotations

import abc
import enum
import io
from dataclasses import dataclass, field
from typing import BinaryIO, Mapping, Protocol, Sequence, runtime_checkable

from .dropped import Dropped


@dataclass(frozen=True)
class MessagePart:
    """One part of a message."""

    name: str = ""
    content_type: str = ""
    size: int = 0
    sha256: bytes = b""
    inline: bytes = field(default=b"", repr=False)
    path: str = ""
    staged: bool = False
    """The content is at the destination only, as in publish."""

    def open(self) -> BinaryIO:
        """Returns a reader of the whole content. It may be called more than once."""
        if self.staged:
            raise ValueError("the content of a staged message is not available in publish")
        return open(self.path, "rb") if self.path else io.BytesIO(self.inline)


@dataclass(frozen=True)
class Message:
    """A message to send. Its parts are valid until the call returns."""

    id: str
    """A UUIDv7, the same at every attempt, on every node and at every port."""
    context: Mapping[str, str]
    parts: Sequence[MessagePart]
    """Never empty; the body is first."""
    redelivered: bool = False
    """An earlier attempt may have arrived."""
    attempted: bool = False
    """This process or another made an earlier attempt, which may have left files at the destination."""
    delivery_id: str = ""
    """Identifies this message at this port, across retries, failovers and port renames. Use it for
    temporary names, deduplication and probes. It equals id if the message was routed only to this port."""
    _replaced: list[str] = field(default_factory=list, init=False, repr=False, compare=False)
    _superseded: list[bool] = field(default_factory=list, init=False, repr=False, compare=False)
    _written: list[str] = field(default_factory=list, init=False, repr=False, compare=False)
    _answer: list[str] = field(default_factory=list, init=False, repr=False, compare=False)
    _dropped: list[Dropped] = field(default_factory=list, init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "delivery_id", self.delivery_id or self.id)

    def report_replaced(self, name: str) -> None:
        """Tells the runtime that this message overwrote another that no consumer had taken, or was itself
        dropped in favor of a newer one. Call it in send or publish, with the contested name."""
        self._replaced[:] = [name]

    @property
    def replaced(self) -> str:
        """The name given to report_replaced, or an empty string."""
        return "".join(self._replaced)

    def report_superseded(self, name: str) -> None:
        """Like report_replaced, and says that this message is the one that was dropped. Its outcome at the
        port is then "replaced" instead of "delivered"."""
        self._replaced[:] = [name]
        self._superseded[:] = [True]

    @property
    def superseded(self) -> bool:
        """Whether report_superseded was called."""
        return any(self._superseded)

    def report_written(self, name: str) -> None:
        """Tells the runtime the name that this message finally has at the destination, such as a file's
        path, for the history. Call it in send or publish, or in a probe that finds the message."""
        self._written[:] = [name]

    @property
    def written(self) -> str:
        """The name given to report_written, or an empty string."""
        return "".join(self._written)

    def report_answer(self, address: str, answer: str) -> None:
        """Tells the runtime where this message went, such as a URL or a queue, and what the destination
        answered, such as a status or a queue ID. The history shows both as proof of delivery, up to 512
        bytes each. Leave out credentials, and pass an empty string if the destination gave no answer.
        Call it in send or publish, or in a probe that finds the message."""
        self._answer[:] = [address, answer]

    @property
    def answer(self) -> tuple[str, str]:
        """The address and the answer given to report_answer, or empty strings."""
        address, answer = self._answer or ("", "")
        return address, answer

    def report_dropped(self, name: str, reason: str) -> None:
        """Tells the runtime that the destination does not get a part or property of this message. Call it
        in send or stage; see Dropped."""
        self._dropped.append(Dropped(name, reason))

    @property
    def dropped(self) -> Sequence[Dropped]:
        """Everything given to report_dropped."""
        return tuple(self._dropped)

    @property
    def body(self) -> MessagePart:
        return self.parts[0]


class Sink(Protocol):
    """Sends messages to the destination of one endpoint."""

    def send(self, message: Message) -> None:
        """Delivers the message and returns only when the destination has confirmed all of it.

        A partial message must never be visible under a final name. Called from up to max_in_flight
        threads. Any exception other than Disconnected, Busy or Permanent means that the message may
        have arrived.
        """

    def close(self) -> None:
        """Releases the sink's resources. Called once, after all other methods."""


class ConnectionChecker(abc.ABC):
    """A sink that can test its destination without sending a message. The runtime uses the result to tell
    an outage, which costs a message nothing, from a bad message.

    A sink must inherit from this class, because it may have a method of this name for another purpose."""

    @abc.abstractmethod
    def check_connection(self) -> None:
        """Makes a round trip to the destination and tests what every message needs, such as the login. It
        must leave nothing that a consumer could take, and should time out within 30 seconds.

        Called after a send or publish has raised Unanswered or a plain exception, one call at a time and
        within max_in_flight. After it raises, nothing is sent until a check passes, so it must not need a
        permission that sending does not. Raise NotImplementedError if the endpoint cannot be tested.
        """


class Arrival(enum.Enum):
    """The answer of a prober or a staging sink."""

    ARRIVED = 1
    """The complete message is at the destination."""
    ABSENT = 2
    """The message is not there, or resending it cannot create a duplicate."""
    UNKNOWN = 3
    """The sink cannot tell. The port's in_doubt setting decides what happens."""


@runtime_checkable
class Prober(Protocol):
    """A sink that can check whether a message has arrived."""

    def probe(self, message: Message) -> Arrival:
        """Called before resending a message that may have arrived.

        Return ARRIVED only with proof, because a wrong ARRIVED loses the message. Return ABSENT only if
        the message cannot have arrived and been removed since, for example by a consumer.
        """


MAX_RECEIPT_BYTES = 2048
"""The maximum length of a receipt in UTF-8."""


@dataclass(frozen=True)
class Publication:
    """The result of publish."""

    arrival: Arrival
    """ARRIVED or UNKNOWN."""
    inferred: bool = False
    """The sink neither published the message in this call nor found it at the destination, but concludes
    from its evidence that a consumer has taken it."""


@runtime_checkable
class StagingSink(Protocol):
    """A sink that can send in two steps, so that a successor learns the outcome after a crash even if a
    consumer has already taken the message: stage, commit the receipt, publish, commit the delivery, release.

    Each call may be made on another node, so the receipt and the destination must hold all state. send is
    still used; implement it with the same code. publish, abort and release are also called during a drain."""

    def stages(self) -> bool:
        """Whether this endpoint, as configured, can stage. Called once, after opening."""

    def stage(self, message: Message) -> str:
        """Stores the complete message durably and invisibly. Returns a receipt of 1 to MAX_RECEIPT_BYTES
        bytes, without secrets. If message.attempted is set, removes what earlier attempts staged."""

    def publish(self, message: Message, receipt: str, repeated: bool) -> Publication:
        """Makes a staged message visible, atomically, durably and at most once. The message has no content.

        repeated means that an earlier call may have taken effect. If the staged message is then gone, answer
        ARRIVED only on evidence that it was published and not merely deleted, and otherwise UNKNOWN. If it
        is gone and repeated is not set, raise Permanent."""

    def abort(self, receipt: str) -> Arrival:
        """Removes a staged message and all that belongs to its receipt. Answers ABSENT if this call removed
        it, ARRIVED if it was published before, and otherwise UNKNOWN. Even after an interrupted abort,
        publish must not mistake the missing message for a published one."""

    def release(self, receipt: str) -> None:
        """Removes the evidence that a message was published. It may be called more than once."""
