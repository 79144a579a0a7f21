"""Exceptions that determine what the runtime does next.

Any other exception is retried according to the port's or location's policy. From a send, it means
that the message may have arrived, and so do Unanswered and Interrupted. The others mean that it did not.
"""

from __future__ import annotations


class AdapterError(Exception):
    """The base class of the SDK's exceptions."""


class Permanent(AdapterError):
    """Retrying cannot help, as with a rejected recipient. The runtime suspends the item."""


class Disconnected(AdapterError):
    """The whole endpoint is unreachable. It backs off, and items wait without using up their attempts."""


class LoginRefused(Disconnected):
    """The server has rejected the credentials; see log_in. Do not raise it for a connection limit or a
    temporary failure. Its text is stored on the node, and must not contain the secret."""


# The longest pause that one reply can cause, so that a server's mistake cannot stop an endpoint for days.
_MAX_THROTTLE = 15 * 60.0


class Throttled(Disconnected):
    """The server wants the client to slow down: a rate limit or an exhausted quota.

    wait is the delay in seconds that the server asked for, or 0 for the usual backoff. For that long, at
    most 15 minutes, the SDK starts no listing, read, send or probe on the endpoint and does not call run.
    """

    def __init__(self, message: str = "", wait: float = 0.0) -> None:
        super().__init__(message)
        self.wait = min(wait, _MAX_THROTTLE) if wait > 0 else 0.0


class Unanswered(AdapterError):
    """The destination gave no answer to a send. The message may have arrived. It is sent again before the
    retry interval only if staging or a probe shows that this is harmless. Standard timeouts and broken
    connections need not be converted."""


class Interrupted(Unanswered):
    """For a protocol whose clients repeat unconfirmed transfers once they have reconnected, such as a
    broker's. The runtime then applies in_doubt without waiting for the retry interval, as after a failover.
    Do not raise it for a request that makes the server act, such as an order."""


_NO_ANSWER = (Unanswered, TimeoutError, EOFError, BrokenPipeError, ConnectionResetError, ConnectionAbortedError)


def is_unanswered(err: BaseException) -> bool:
    """Returns whether err is Unanswered, a timeout or a broken connection, or a plain exception caused by one."""
    seen: set[int] = set()
    cause: BaseException | None = err
    while cause is not None and id(cause) not in seen and not isinstance(cause, (Permanent, Disconnected, Gone, Busy)):
        if isinstance(cause, _NO_ANSWER):
            return True
        seen.add(id(cause))
        cause = cause.__cause__ if cause.__suppress_context__ else cause.__context__
    return False


class Gone(AdapterError):
    """The item was removed from the source or has changed since it was listed."""


class Busy(AdapterError):
    """A transient condition, such as a file that another program has open. The item is retried later,
    without a limit on attempts, while other items continue. From ``list`` it does not count as a
    failure, and the listing is retried within a second."""


class GivenOnce(AdapterError):
    """Raised by Content.close when the content was read completely and reading it removed the item from
    the source. The runtime then keeps the content on local disk until it is delivered."""


class Truncated(AdapterError):
    """Raised by ``list``, after it has yielded its items, if the server returned only some of them. It raises
    an alert, and no missing item is treated as removed. The yielded items are still picked up, which makes
    room for the others, unless the location is ordered or keeps its items."""


class StepError(AdapterError):
    """Fails the message that a step is processing. position is where in the input the problem is, such
    as "line 12"."""

    def __init__(self, reason: str, position: str = "") -> None:
        super().__init__(f"{position}: {reason}" if position else reason)
        self.reason = reason
        self.position = position


class PropertyError(Exception):
    """An invalid property, as reported by ``validate``. An empty name refers to the whole endpoint."""

    def __init__(self, name: str, problem: str) -> None:
        super().__init__(f"{name}: {problem}" if name else problem)
        self.name = name
        self.problem = problem


class PropertyErrors(Exception):
    """All the problems found in an endpoint's properties."""

    def __init__(self, problems: list[PropertyError]) -> None:
        super().__init__("\n".join(str(p) for p in problems))
        self.problems = problems
