"""A receive location that asks its source what it has."""

from __future__ import annotations

import enum
import threading
import time
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Optional

from . import adapter_pb2 as pb
from .endpoint import BACKING_OFF, IDLE, POLLING, STOPPED, Backoff, Location
from .errors import Busy, Disconnected, Gone
from .leftout import Omissions
from .source import Item, PolledSource
from .spool import Reading
from .wire import error_text, wire_context, wire_key

if TYPE_CHECKING:
    from .session import Session

# What one message of a listing holds.
_CHUNK_ITEMS = 500
_CHUNK_BYTES = 1 << 20
# The least time before a source that was busy is asked again.
_SOONEST = 0.05
# The longest pause between listings that is due to items under way.
_BUSY_PAUSE = 60.0
# How long an item that was read and is not listed any more is remembered for its settling.
_FORGET_TAKEN = 3600.0


@dataclass
class _Entry:
    """An item that is listed or under way."""

    key: str
    item: Item
    since: float  # when it was first listed as it is
    first: bool  # by this handler's first listing
    listed: bool = False
    held: bool = False  # back, until it is stable
    reading: bool = False
    settling: bool = False
    taken: float = 0.0  # when its content was handed over


@dataclass
class _Merged:
    """What a listing comes to."""

    offer: list[_Entry] = field(default_factory=list)
    held: list[Item] = field(default_factory=list)
    complete: bool = True
    wake: Optional[float] = None  # seconds until an item that is held back may be stable


class _Turn(enum.Enum):
    """Why the location looks up from its waiting."""

    DRAIN = enum.auto()
    PAUSE = enum.auto()
    ASKED = enum.auto()
    TROUBLE = enum.auto()
    NEWS = enum.auto()
    DUE = enum.auto()


class PolledLocation(Location):
    def __init__(self, session: "Session", config: pb.Endpoint, source: PolledSource) -> None:
        super().__init__(session, config)
        self._source = source
        self._every = max(0, config.poll_every_ms) / 1000  # 0: at the start, and when asked to
        self._retry = Backoff(self._every)
        self._omissions = Omissions(self.name)

        # Guards what follows, and wakes run.
        self._cond = threading.Condition()
        self._pause_changed = self._asked = self._news = False
        self._trouble: Optional[Exception] = None
        self._items: dict[str, _Entry] = {}
        self._merged_once = False
        self._complete = False  # a complete listing was offered
        # What was settled while a listing is under way; None: none is.
        self._settled: Optional[set[str]] = None
        self._active = 0  # readings and settles
        self._polling = False
        self._list_error: Optional[Exception] = None
        self._settle_errors: dict[str, Exception] = {}

        # Orders Settled before any listing that lacks the item, and after any that has it. It is
        # taken before _cond, never after.
        self._say_lock = threading.Lock()

    # What the main loop calls.

    def poll(self) -> None:
        with self._cond:
            self._asked = True
            self._cond.notify_all()

    def changed(self) -> None:
        """See Env.changed."""
        with self._cond:
            self._news = True
            self._cond.notify_all()

    def pause(self, on: bool) -> None:
        with self._cond:
            if self.paused == on:
                return
            self.paused, self._pause_changed = on, True
            self._cond.notify_all()

    def recall(self, key: str) -> None:
        draining = self.session.draining.is_set()
        if not draining:
            self.poll()  # what was put aside lies where it was
        self.say_recalled(key, Disconnected("the handler is draining") if draining else None)

    def drain(self) -> None:
        with self._cond:
            self._cond.notify_all()
        super().drain()

    def close(self) -> None:
        self._source.close()

    # Listing.

    def run(self) -> None:
        self._refresh()  # it may start paused
        if not self.session.await_lease():
            return
        due = None if self.paused else time.monotonic()
        on_demand = False  # the listings since the pause began are not the location's own doing
        while (turn := self._await_turn(due)) is not _Turn.DRAIN:
            if turn is _Turn.PAUSE:
                self._retry.reset()
                self._set_list_error(None)  # of before; it shows anew
                due, on_demand = None if self.paused else time.monotonic(), False
                continue
            if turn is _Turn.TROUBLE:
                due = self._next_after_trouble(due)
                continue
            if turn is _Turn.NEWS and (self.paused or not self._every or self._list_error):
                continue
            on_demand = on_demand or turn is _Turn.ASKED
            wait = self._round(on_demand)
            due = None if wait is None else time.monotonic() + wait
        self.report(STOPPED)

    def _await_turn(self, due: Optional[float]) -> _Turn:
        with self._cond:
            while True:
                left = None if due is None else due - time.monotonic()
                if self.session.draining.is_set():
                    return _Turn.DRAIN
                if self._pause_changed:
                    self._pause_changed = False
                    return _Turn.PAUSE
                if self._asked:
                    self._asked = False
                    return _Turn.ASKED
                if self._trouble:
                    return _Turn.TROUBLE
                if self._news:
                    self._news = False
                    return _Turn.NEWS
                if left is not None and left <= 0:
                    return _Turn.DUE
                self._cond.wait(left)

    def _next_after_trouble(self, due: Optional[float]) -> Optional[float]:
        """Who reads or settles says that the source is out of reach: the next listing shows whether
        it is back. Many items fail together, and count once."""
        with self._cond:
            err, self._trouble = self._trouble, None
            if self.paused or self._list_error:
                return due
        self._set_list_error(err)
        return time.monotonic() + self._retry.next()

    def _round(self, on_demand: bool) -> Optional[float]:
        """Lists once and returns the time until the next listing; None: when something happens."""
        with self.session.under_way():
            started = time.monotonic()
            with self._cond:
                self._settled = set()
                self._polling = True
            self._refresh()
            err: Optional[Exception] = None
            merged = _Merged()
            try:
                items = self.call("list", lambda: list(self._source.list()))
                if any(not item.key for item in items):
                    raise ValueError("an item of the listing has no key: the adapter has to give each one")
                merged = self._merge(items, started)
            except Exception as e:
                err = e
            with self._cond:
                self._settled, self._polling = None, False
            if self.session.draining.is_set():
                return None
            if isinstance(err, Busy):
                self._refresh()
                return min(max(self._every, _SOONEST), 1.0)
            if err is None:
                if merged.complete:
                    self._publish(merged)
                self._tell_left_out(merged.held)
            self._set_list_error(err)
            return self._wait_after(started, merged, err, on_demand)

    def _wait_after(
        self, started: float, merged: _Merged, err: Optional[Exception], on_demand: bool
    ) -> Optional[float]:
        if self.paused:
            return merged.wake if on_demand and err is None else None
        if err is not None:
            return self._retry.next()
        self._retry.reset()
        if not self._every:
            return merged.wake
        # Listing takes at most a third of the time, and a tenth while items are under way: a source
        # that is slow to list is not kept from its items by it.
        took = time.monotonic() - started
        wait = max(2 * took, self._every - took)
        if self._active:
            wait = max(wait, min(9 * took, _BUSY_PAUSE))
        return wait if merged.wake is None else min(wait, merged.wake)

    def _merge(self, items: list[Item], started: float) -> _Merged:
        """Takes a listing into the items.

        A new item that is not stable yet is not offered. It has no fate, so leaving it out of a
        complete listing says nothing about it: except at this handler's first listing, where an
        earlier owner may have left the fate of any item. Until those have become stable no listing
        is complete, and none is sent.
        """
        now = time.monotonic()
        merged = _Merged()
        with self._cond:
            for entry in self._items.values():
                entry.listed = False
            for item in items:
                self._merge_item(item, started, now, merged)
            for key, entry in list(self._items.items()):
                if entry.listed:
                    continue
                if entry.reading or entry.settling or entry.taken >= started:
                    # Under way, or it was while the source was being listed, which may have given it
                    # another name: whether it is gone shows at the end, or next time.
                    merged.offer.append(entry)
                elif not entry.taken or now - entry.taken > _FORGET_TAKEN:
                    del self._items[key]
            self._merged_once = True
            self._complete = self._complete or merged.complete
        return merged

    def _merge_item(self, item: Item, started: float, now: float, merged: _Merged) -> None:
        key = wire_key(item.key)
        if self._settled is not None and key in self._settled:
            return  # confirmed after this listing had begun
        entry = self._items.get(key)
        if entry is None:
            entry = self._items[key] = _Entry(key, item, since=now, first=not self._merged_once)
        elif entry.listed:
            self.log.warning("two items under one key: the second is ignored", extra={"key": key})
            return
        if entry.held and item.version != entry.item.version:
            entry.since = now
        entry.item, entry.listed = item, True
        entry.held = item.stable_for > 0 and started - entry.since < item.stable_for
        if item.unopened:
            merged.wake = _SOONEST
        if not entry.held:
            merged.offer.append(entry)
            return
        merged.held.append(item)
        left = max(0.001, entry.since + item.stable_for - time.monotonic())
        merged.wake = left if merged.wake is None else min(merged.wake, left)
        if entry.first and not self._complete:
            merged.complete = False

    def _publish(self, merged: _Merged) -> None:
        """Sends a listing in chunks, without what was settled since."""
        if self.paused:
            self._publish_held(merged.held)
        offer, at = merged.offer, 0
        while True:
            begin, size = at, 0
            while at < len(offer) and at - begin < _CHUNK_ITEMS and size < _CHUNK_BYTES:
                context = offer[at].item.context
                size += len(offer[at].key) + 16 + sum(len(k) + len(v) + 8 for k, v in context.items())
                at += 1
            with self._say_lock:
                with self._cond:
                    still = [wire_item(e.key, e.item) for e in offer[begin:at] if e.key in self._items]
                listing = pb.Listing(location=self.name, items=still, final=at == len(offer))
                self.session.out.put(pb.FromAdapter(listing=listing))
            if at == len(offer):
                return

    def _publish_held(self, held: list[Item]) -> None:
        """Sends the items that stable_for holds back, as the first chunks of a listing."""
        chunk: list[pb.Item] = []
        size = 0
        for count, item in enumerate(held, 1):
            chunk.append(wire_item(wire_key(item.key), item))
            size += chunk[-1].ByteSize()
            if count == len(held) or len(chunk) == _CHUNK_ITEMS or size >= _CHUNK_BYTES:
                self.session.out.put(pb.FromAdapter(listing=pb.Listing(location=self.name, held_back=chunk)))
                chunk, size = [], 0

    def _tell_left_out(self, held: list[Item]) -> None:
        try:
            news = self._omissions.next(held, self._source)
        except Exception:
            self.log.exception("the adapter cannot tell what it leaves out")
            return
        if news is not None:
            self.session.out.put(pb.FromAdapter(left_out=news))

    # How it fares: backing off as long as listing or any settle fails, polling while it lists.

    def _set_list_error(self, err: Optional[Exception]) -> None:
        with self._cond:
            self._list_error = err
        self._refresh()

    def _refresh(self) -> None:
        with self._cond:
            err = self._list_error or next(iter(self._settle_errors.values()), None)
            state = BACKING_OFF if err else POLLING if self._polling else IDLE
        if not self.session.draining.is_set():
            self.report(state, err)

    # Reading.

    def _unknown(self, key: str) -> Exception:
        """Tells an item that is gone from one that was not seen yet."""
        if not self._merged_once:
            return Disconnected(f"item {key!r}: the source has not been listed yet")
        return Gone(f"item {key!r} is not in the latest listing")

    def take(self, take: pb.Take) -> None:
        with self._cond:
            entry = self._items.get(take.key)
            if entry is not None and entry.reading:
                return  # the first answer is for both
            refused: Optional[Exception] = None
            if entry is None:
                refused = self._unknown(take.key)
            elif entry.held:
                refused = Disconnected(f"item {take.key!r} may still be growing")
            elif entry.item.unopened:
                refused = Busy(f"what item {take.key!r} holds is not known yet")
            else:
                entry.reading = True
                self._active += 1
                item = entry.item
        if refused is not None:
            self.say_read_failed(take.key, refused)
        else:
            self.session.submit(self.workers, lambda: self._read(take, item))

    def _read(self, take: pb.Take, item: Item) -> None:
        err: Optional[Exception] = None
        content = pb.Content()
        try:
            if self.session.draining.is_set():
                raise Disconnected("the handler is draining")
            until = time.monotonic() + 3600
            how = Reading(item, take.inline_max, take.max_bytes, take.spool_dir, until=until)
            content = self.call("read", lambda: how.content(lambda: self._source.open(item)))
        except Exception as e:
            err = e
        with self._cond:
            self._active -= 1
            if entry := self._items.get(take.key):
                entry.reading = False
                entry.taken = entry.taken if err else time.monotonic()
            if isinstance(err, Disconnected) and not self.session.draining.is_set():
                self._trouble = err
                self._cond.notify_all()
        if err is not None:
            self.say_read_failed(take.key, err)
        else:
            self.say_content(take.key, content)

    # Settling.

    def settle(self, settle: pb.Settle) -> None:
        with self._cond:
            entry = self._items.get(settle.key)
            if entry is not None and entry.settling:
                return  # the first answer is for both
            refused = self._unknown(settle.key) if entry is None else None
            if entry is not None:
                entry.settling = True
                self._active += 1
        if refused is not None:
            self.say_settled(settle.key, refused)
        elif settle.verdict != pb.VERDICT_DELIVERED:  # a polled source keeps that as it is
            self.session.submit(self.workers, lambda: self._settled_as(settle.key, None))
        else:
            retry = Backoff()
            self.session.submit(self.workers, lambda: self._settle(settle.key, retry))

    def _settle(self, key: str, retry: Backoff) -> None:
        """Makes one attempt, and has another follow until the source has confirmed, or the item is
        gone, or a drain leaves it to the next owner."""
        with self._cond:
            item = self._items[key].item  # it stays while it is settling
        err: Optional[Exception] = None
        try:
            if not item.kept:
                self.call("settle", lambda: self._source.settle(item))
        except Exception as e:
            err = e
        if err is None or isinstance(err, (Gone, Busy)) or self.session.draining.is_set():
            self._settled_as(key, err)
            return
        self.log.warning("settle failed", extra={"key": key, "error": error_text(err)})
        with self._cond:
            self._settle_errors[key] = err
        self._refresh()
        self.session.submit(self.workers, lambda: self._settle(key, retry), retry.next())

    def _settled_as(self, key: str, err: Optional[Exception]) -> None:
        with self._say_lock:
            with self._cond:
                self._active -= 1
                self._settle_errors.pop(key, None)
                entry = self._items[key]
                entry.settling = False
                if (err is None or isinstance(err, Gone)) and not entry.item.kept:
                    del self._items[key]
                    if self._settled is not None:
                        self._settled.add(key)
            self.say_settled(key, err)
        self._refresh()


def wire_item(key: str, item: Item) -> pb.Item:
    context = wire_context(item.context)
    return pb.Item(
        key=key, context=context, size=item.size, kept=item.kept, unopened=item.unopened, recurring=item.recurring
    )
