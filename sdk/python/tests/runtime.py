"""An in-memory fake of the runtime's side of a session."""

from __future__ import annotations

import queue
import threading
from typing import Any, Callable, Iterator, Optional

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb
from fairlead_sdk.lease import Lease, boot_time
from fairlead_sdk.session import Session

TIMEOUT = 20.0


class Runtime:
    """Drives an adapter with a location named "in" and a port named "out"."""

    def __init__(self, adapter: sdk.Adapter, lease: bool = True, **endpoint: Any) -> None:
        self.lease_ended = threading.Event()
        self.session = Session(adapter, Lease(self.lease_ended.set))
        self._to: "queue.Queue[Optional[pb.ToAdapter]]" = queue.Queue()
        self._from: "queue.Queue[pb.FromAdapter]" = queue.Queue()
        self._kept: list[pb.FromAdapter] = []
        threading.Thread(target=self._read, daemon=True).start()
        configure = pb.Configure(host="h", node="n", cluster="c", epoch=7, truncated_listings=True)
        options: dict[str, Any] = {"properties": b"{}", "max_in_flight": 4, **endpoint}
        if adapter.receive is not None:
            configure.endpoints.add(name="in", receive=True, **options)
        if adapter.send is not None:
            configure.endpoints.add(name="out", **options)
        self.send(configure=configure)
        self.ready = self.expect("ready")
        if lease:
            self.renew()

    def _messages(self) -> Iterator[pb.ToAdapter]:
        while message := self._to.get():
            yield message

    def _read(self) -> None:
        for frame in self.session.serve(self._messages()):
            for message in frame:
                self._from.put(message)

    def send(self, **kind: Any) -> None:
        self._to.put(pb.ToAdapter(**kind))

    def renew(self, seconds: float = 60.0) -> None:
        self.send(lease=pb.Lease(deadline_ns=boot_time() + int(seconds * 1e9)))

    def expect(self, kind: str, matches: Callable[[Any], Any] = lambda m: True) -> Any:
        """Waits for a matching message of this kind, and keeps other messages for later calls."""
        for i, message in enumerate(self._kept):
            if message.WhichOneof("kind") == kind and matches(getattr(message, kind)):
                return getattr(self._kept.pop(i), kind)
        while True:
            try:
                message = self._from.get(timeout=TIMEOUT)
            except queue.Empty:
                raise AssertionError(f"timed out waiting for {kind}; got {self._kept}") from None
            if message.WhichOneof("kind") == kind and matches(getattr(message, kind)):
                return getattr(message, kind)
            self._kept.append(message)

    def take(self, key: str, **how: Any) -> Any:
        options: dict[str, Any] = {"inline_max": 1 << 10, "max_bytes": 1 << 20, **how}
        self.send(take=pb.Take(location="in", key=key, **options))
        return self.expect("content", lambda c: c.key == key)

    def hang_up(self) -> None:
        """Closes the stream and waits until the adapter has closed its endpoints."""
        self._to.put(None)
        if not self.session.done.wait(TIMEOUT):
            raise AssertionError("the session did not end")
