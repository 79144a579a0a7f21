"""Reads an item's content: into memory if it is small, otherwise into the runtime's spool."""

from __future__ import annotations

import contextlib
import hashlib
import os
import time
from dataclasses import dataclass, field
from typing import Callable

from . import adapter_pb2 as pb
from .errors import AdapterError, Disconnected, GivenOnce
from .source import Content, Item, Part, Reader, SizeKind
from .wire import escape_invalid, wire_context, wire_dropped

# The maximum size of inline content, regardless of what the runtime allows.
INLINE_CAP = 8 << 20
_CHUNK = 256 << 10


class ContentTooLarge(AdapterError):
    """The content exceeds the size limit."""


@dataclass
class Reading:
    """The parameters and state of one read."""

    item: Item
    inline_max: int
    max_bytes: int  # 0: no limit
    spool_dir: str = ""
    pushed: bool = False
    until: float = float("inf")  # deadline on the monotonic clock
    read: int = field(default=0, init=False)
    files: list[str] = field(default_factory=list, init=False)

    def content(self, open_item: Callable[[], Content]) -> pb.Content:
        """Opens the item and reads all of it. A failed read leaves no spool files behind."""
        self.inline_max = min(self.inline_max, INLINE_CAP)
        try:
            content = open_item()
            if content is None:
                raise TypeError("the adapter returned no content and no error")
            out = pb.Content(context=wire_context(content.context))
            out.gone = self._parts(content, out)
            self._compare(out)
            out.dropped.extend(wire_dropped([*self.item.dropped, *content.dropped]))
            return out
        except BaseException:
            for path in self.files:
                with contextlib.suppress(OSError):  # the runtime removes the directory in any case
                    os.unlink(path)
            raise

    def _parts(self, content: Content, out: pb.Content) -> bool:
        """Reads all parts. Returns True if reading removed the item from the source."""
        try:
            for part in content.parts:
                out.parts.append(self._part(part, len(out.parts)))
            if not out.parts:
                raise ValueError("adapter bug: Content.parts must have at least one part")
        except BaseException:
            try:
                content.close()
            except Exception:
                pass  # the first error is more informative
            raise
        try:
            content.close()
        except GivenOnce:
            return True
        return False

    def _part(self, part: Part, number: int) -> pb.Part:
        out = pb.Part(name=escape_invalid(part.name), content_type=escape_invalid(part.content_type))
        head = bytearray()
        digest = hashlib.sha256()
        while len(head) <= self.inline_max:
            chunk = self._next(part.reader, min(_CHUNK, self.inline_max + 1 - len(head)))
            if not chunk:
                self.inline_max -= len(head)
                out.size, out.sha256, out.inline = len(head), digest.digest(), bytes(head)
                return out
            head += chunk
            digest.update(chunk)
        out.spooled, out.size = self._spool(part.reader, number, head, digest.update)
        out.sha256 = digest.digest()
        return out

    def _spool(
        self, reader: Reader, number: int, head: bytearray, update: Callable[[bytes], None]
    ) -> tuple[str, int]:
        if not self.spool_dir:
            raise self._too_large(self.read - 1)
        path = os.path.join(self.spool_dir, f"part-{number}")
        size = 0
        chunk: bytes | bytearray | None = head
        try:
            descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        except OSError as err:
            raise Disconnected(f"spool: {err}") from err
        self.files.append(path)
        with open(descriptor, "wb", buffering=0) as file:
            while chunk:
                left = memoryview(chunk)
                while left:
                    try:
                        left = left[file.write(left) :]
                    except OSError as err:  # a problem with the node's disk, not with the item
                        raise Disconnected(f"spool: {err}") from err
                size += len(chunk)
                chunk = self._next(reader, _CHUNK)
                update(chunk)
        return path, size

    def _next(self, reader: Reader, size: int) -> bytes:
        if time.monotonic() > self.until:
            raise TimeoutError("read timed out")
        chunk = reader.read(size)
        self.read += len(chunk)
        if self.max_bytes and self.read > self.max_bytes:
            raise self._too_large(self.max_bytes)
        return chunk

    def _too_large(self, read: int) -> ContentTooLarge:
        listed = f"listed {self.item.size}" if self.item.size >= 0 else "listed no size"
        return ContentTooLarge(f"read more than {read} bytes, and the source {listed}")

    def _compare(self, out: pb.Content) -> None:
        """Compares the content's size with the item's. If a protocol does not transmit the length, this is
        the only way to detect truncation. The error is retryable, because the item may still be growing."""
        want, got, how = self.item.size, sum(part.size for part in out.parts), self.item.size_is
        if want < 0 or got == want or how is SizeKind.ESTIMATED:
            return
        if how is SizeKind.LISTED and (want == 0 or len(out.parts) > 1 or self.pushed and got > want):
            return
        raise AdapterError(
            f"read {got} bytes, but the source listed {want}: the transfer was truncated or the item changed"
        )
