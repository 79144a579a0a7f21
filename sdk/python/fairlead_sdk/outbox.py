"""The ordered queue of messages to the runtime."""

from __future__ import annotations

import threading
from collections import deque
from typing import Iterator, Optional

from . import adapter_pb2 as pb

# The queue length at which put blocks. This backpressure bounds memory use if the runtime stops
# reading.
_MAX_QUEUED = 256
# A frame is closed at this size, which limits how much data can be ahead of an urgent message.
_FRAME_BYTES = 28 << 10
_FRAME_MESSAGES = 128


class Outbox:
    def __init__(self) -> None:
        self._cond = threading.Condition()
        self._queue: deque[pb.FromAdapter] = deque()
        self._urgent: deque[pb.FromAdapter] = deque()
        self._pong: Optional[pb.FromAdapter] = None
        self._closed = False
        self.sent = threading.Event()  # set when everything has been sent after close

    def put(self, message: pb.FromAdapter) -> None:
        """Queues an unsolicited message, such as a listing. It blocks while the queue is full."""
        with self._cond:
            while len(self._queue) >= _MAX_QUEUED and not self._closed:
                self._cond.wait()
            self._queue.append(message)
            self._cond.notify_all()

    def answer(self, message: pb.FromAdapter) -> None:
        """Queues a reply. It never blocks, because the runtime limits its outstanding requests."""
        with self._cond:
            self._queue.append(message)
            self._cond.notify_all()

    def urgent(self, message: pb.FromAdapter) -> None:
        """Sends a message ahead of all queued ones. Only the newest Pong is kept."""
        with self._cond:
            if message.HasField("pong"):
                self._pong = message
            else:
                self._urgent.append(message)
            self._cond.notify_all()

    def close(self) -> None:
        """Makes frames stop once the queue is empty."""
        with self._cond:
            self._closed = True
            self._cond.notify_all()

    def frames(self) -> Iterator[list[pb.FromAdapter]]:
        """Yields batches of messages to send, until close."""
        while True:
            with self._cond:
                while not (self._queue or self._urgent or self._pong or self._closed):
                    self._cond.wait()
                frame = self._frame()
                self._cond.notify_all()
            if not frame:
                self.sent.set()
                return
            yield frame

    def _frame(self) -> list[pb.FromAdapter]:
        frame = list(self._urgent)
        self._urgent.clear()
        if self._pong is not None:
            frame.append(self._pong)
            self._pong = None
        size = 0
        while self._queue and size < _FRAME_BYTES and len(frame) < _FRAME_MESSAGES:
            message = self._queue.popleft()
            size += message.ByteSize()
            frame.append(message)
        return frame
