"""The lease: a deadline that the runtime keeps renewing. Once it passes, another node may take over."""

from __future__ import annotations

import contextlib
import os
import signal
import socket
import struct
import threading
import time
from typing import Any, Callable, Iterator, Optional, TypeVar

from .errors import Disconnected

# The maximum delay in detecting expiry after a system suspend, which timed waits do not count.
_TICK = 0.25
# How long after the deadline the kernel kills the process. This is the fallback for when a C
# extension holds the GIL and blocks the thread that watches the lease.
_KILL_DELAY = 0.1


def boot_time() -> int:
    """Returns the nanoseconds since boot, including time spent in suspend."""
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME)


class Lease:
    """A lease is valid from the first renewal until the latest deadline. Expiry is permanent."""

    def __init__(self, on_end: Callable[[], None], now: Callable[[], int] = boot_time) -> None:
        self._on_end = on_end
        self._now = now
        self._cond = threading.Condition()
        self._deadline: Optional[int] = None
        self._over = False

    def renew(self, deadline: int) -> None:
        with self._cond:
            if self._over or self._ended():
                return  # a late renewal does not revive an expired lease
            first, self._deadline = self._deadline is None, deadline
            self._cond.notify_all()
        if first:
            threading.Thread(target=self._watch, name="lease", daemon=True).start()

    def _ended(self) -> bool:
        return self._deadline is not None and self._now() >= self._deadline

    def _watch(self) -> None:
        with self._cond:
            while not self._over and not self._ended():
                assert self._deadline is not None
                self._cond.wait(min(_TICK, (self._deadline - self._now()) / 1e9))
            if self._over:
                return
        self._end()

    def _end(self) -> None:
        with self._cond:
            self._over = True
            self._cond.notify_all()
        self._on_end()

    def check(self) -> None:
        """Raises Disconnected unless the lease is valid. Call it before each external side effect."""
        with self._cond:
            valid = not self._over and self._deadline is not None
            ended = valid and self._ended()
        if ended:
            self._end()
        if ended or not valid:
            raise Disconnected("no valid lease: another node may have taken over")

    def wait(self, cancelled: Callable[[], bool]) -> bool:
        """Waits for the first renewal. Returns False if the wait is canceled or the lease is over."""
        with self._cond:
            while self._deadline is None and not self._over and not cancelled():
                self._cond.wait(_TICK)
            return self._deadline is not None and not self._over

    def stop(self) -> None:
        """Ends the lease without calling on_end."""
        with self._cond:
            self._over = True
            self._cond.notify_all()


class ProcessLease(Lease):
    """The lease of a real process. On expiry the process exits, or is killed by SIGALRM if it is stuck."""

    def __init__(self, exit_status: int) -> None:
        super().__init__(lambda: os._exit(exit_status))

    def renew(self, deadline: int) -> None:
        super().renew(deadline)
        left = (deadline - boot_time()) / 1e9
        signal.setitimer(signal.ITIMER_REAL, max(left, 0.0) + _KILL_DELAY)

    def stop(self) -> None:
        super().stop()
        signal.setitimer(signal.ITIMER_REAL, 0)


# The process's lease. It is None in an adapter's unit tests.
_current: Optional[Lease] = None


def use(lease: Optional[Lease]) -> None:
    global _current
    _current = lease


@contextlib.contextmanager
def unfenced() -> Iterator[None]:
    """Lets guarded sockets write while an endpoint is examined. No session may start meanwhile."""
    before = _current
    use(None)
    try:
        yield
    finally:
        use(before)


def check_lease() -> None:
    """Raises Disconnected unless the lease is valid.

    The SDK checks the lease before it calls an adapter method, but a process can freeze in the middle
    of a method and resume after another node has taken over. Call this before each further side
    effect, such as renaming a file.
    """
    if _current is not None:
        _current.check()


class _Guarded:
    """A socket mixin that checks the lease before every write."""

    __slots__ = ()

    def send(self, *args: Any) -> Any:
        check_lease()
        return super().send(*args)  # type: ignore[misc]

    def sendall(self, *args: Any) -> Any:
        check_lease()
        return super().sendall(*args)  # type: ignore[misc]

    def sendto(self, *args: Any) -> Any:
        check_lease()
        return super().sendto(*args)  # type: ignore[misc]

    def sendmsg(self, *args: Any) -> Any:
        check_lease()
        return super().sendmsg(*args)  # type: ignore[misc]

    def shutdown(self, how: int) -> Any:
        check_lease()
        return super().shutdown(how)  # type: ignore[misc]

    def close(self) -> Any:
        try:
            check_lease()
            _linger(self, False)
        except (Disconnected, OSError):
            pass  # unsent data is discarded
        return super().close()  # type: ignore[misc]


def _linger(sock: Any, drop: bool) -> None:
    """With drop, unsent data is discarded when the process dies. Otherwise the kernel could still send
    it long after another node has taken over."""
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", int(drop), 0))


_guarded_classes: dict[type, type] = {}

S = TypeVar("S", bound=socket.socket)


def guard(sock: S) -> S:
    """Makes a socket check the lease before every write, and returns it.

    Guard every connection that the adapter opens, after wrapping it in TLS: ``guard(ftp.sock)``.
    """
    of = type(sock)
    if _current is None or issubclass(of, _Guarded):
        return sock
    if of not in _guarded_classes:
        plain = {"__slots__": ()} if "__slots__" in vars(of) else {}
        _guarded_classes[of] = type("Guarded" + of.__name__, (_Guarded, of), plain)
    sock.__class__ = _guarded_classes[of]
    _linger(sock, True)
    return sock
