"""Stores a step's output: in memory while it is small, and then in a spool file."""

from __future__ import annotations

import contextlib
import hashlib
import io
import os
import tempfile
from typing import IO, Any, Callable, NoReturn, Optional

from . import adapter_pb2 as pb
from .errors import Busy, StepError
from .step_call import StepCall

_BUFFER_BYTES = 128 << 10


class ContentWriter(io.BufferedIOBase):
    """The content of one result. Errors go to fail, so the message fails even if the step ignores them.

    The SDK never calls close, because a wrapper such as io.TextIOWrapper silently discards its buffer
    if the underlying file is closed. A late write fails the message instead.
    """

    def __init__(self, call: StepCall, fail: Callable[[Exception], NoReturn]) -> None:
        super().__init__()
        self._call, self._fail = call, fail
        self._inline = bytearray()
        self._file: Optional[IO[bytes]] = None
        self._digest = hashlib.sha256()
        self._size = 0
        self._complete = False

    def writable(self) -> bool:
        return True

    def tell(self) -> int:
        return self._size

    def write(self, data: Any, /) -> int:
        size = memoryview(data).nbytes
        if self._complete:
            self._fail(StepError("the step wrote to a part after it had started the next one; flush the part first"))
        if refused := self._call.charge(size):
            self._fail(refused)
        self._size += size
        self._digest.update(data)
        if self._size <= self._call.request.inline_max:
            self._inline += data
            return size
        try:
            self._spool().write(data)
        except OSError as err:
            self._fail(Busy(f"write to the spool: {err}"))
        return size

    def _spool(self) -> IO[bytes]:
        if self._file is None:
            directory = self._call.request.spool_dir
            os.makedirs(directory, 0o700, exist_ok=True)
            self._file = tempfile.NamedTemporaryFile("wb", _BUFFER_BYTES, prefix="step-", dir=directory, delete=False)
            self._file.write(self._inline)
            self._inline.clear()
        return self._file

    def complete(self, part: pb.Part) -> None:
        """Adds the content, its size and its checksum to part."""
        self._complete = True
        part.size, part.sha256 = self._size, self._digest.digest()
        if self._file is None:
            part.inline = bytes(self._inline)
            return
        try:
            self._file.close()
        except OSError as err:
            self._fail(Busy(f"write to the spool: {err}"))
        part.spooled = self._file.name

    def discard(self) -> None:
        """Removes unfinished content."""
        self._call.refund(self._size)
        self._complete, self._size = True, 0
        if self._file is not None:
            with contextlib.suppress(OSError):
                self._file.close()
            with contextlib.suppress(OSError):  # the runtime removes the whole directory later
                os.unlink(self._file.name)
