"""A receive location with a polled source."""

from __future__ import annotations

import enum
import threading
import time
from dataclasses import dataclass, field
from typing import Optional

from . import adapter_pb2 as pb
from .endpoint import BACKING_OFF, IDLE, POLLING, STOPPED, Backoff, Location
from .errors import Busy, Disconnected, Gone, Truncated
from .leftout import Omissions
from .scope import Scope
from .source import Item, PolledSource
from .spool import Reading
from .throttle import retry_after
from .wire import error_text, wire_context, wire_key

# Limits on the size of one Listing message.
_CHUNK_ITEMS = 500
_CHUNK_BYTES = 1 << 20
# The minimum delay before a busy source is listed again.
_MIN_POLL_DELAY = 0.05
# The maximum pause that slow listings cause.
_MAX_LISTING_REST = 60.0
# How long to remember an item that was read and is no longer listed, in case it is settled.
_TAKEN_TTL = 3600.0


@dataclass
class _Entry:
    """An item that is listed or in flight."""

    key: str
    item: Item
    since: float  # when this version was first listed
    first: bool  # it was in this handler's first listing
    listed: bool = False
    held: bool = False  # held back until it is stable
    reading: bool = False
    settling: bool = False
    taken: float = 0.0  # when its content was passed to the runtime
    gone_in: int = 0  # the number of listings started when a read first found it gone


@dataclass
class _MergeResult:
    """The result of merging a listing into the known items."""

    offer: list[_Entry] = field(default_factory=list)  # in source order, including the held entries
    held: list[Item] = field(default_factory=list)
    complete: bool = True
    truncated: bool = False
    wake: Optional[float] = None  # seconds until a held-back item may be stable


class _Wakeup(enum.Enum):
    """The reason that the polling loop woke up."""

    DRAIN = enum.auto()
    PAUSE = enum.auto()
    REQUESTED = enum.auto()
    SOURCE_ERROR = enum.auto()
    CHANGED = enum.auto()
    DUE = enum.auto()


class PolledLocation(Location):
    def __init__(self, session: Scope, config: pb.Endpoint, source: PolledSource, may_truncate: bool = False) -> None:
        super().__init__(session, config)
        self._may_truncate = may_truncate  # the runtime can use truncated listings of this location
        self._source = source
        self._ordered = config.ordered
        self._every = max(0, config.poll_every_ms) / 1000  # 0: only at startup and on demand
        self._retry = Backoff(self._every)
        self._last_took = 0.0  # by the previous successful listing
        self._omissions = Omissions(self.name)

        # Guards the fields below, and wakes run.
        self._cond = threading.Condition()
        self._pause_changed = self._requested = self._changed = False
        self._source_error: Optional[Exception] = None
        self._items: dict[str, _Entry] = {}
        self._rounds = self._latest = 0  # the numbers of the last listing started, and of the last one merged
        self._merged_once = False
        self._truncated = False  # the latest listing was truncated; such a listing does not count as merged
        self._complete = False  # a complete listing has been sent
        # The keys settled since the current listing began. None between listings.
        self._settled: Optional[set[str]] = None
        self._active = 0  # reads and settles in flight
        self._polling = False
        self._list_error: Optional[Exception] = None
        self._settle_errors: dict[str, Exception] = {}

        # Orders Settled after any listing that contains the item and before any that does not.
        # Always acquire it before _cond.
        self._order_lock = threading.Lock()

    # Called by the main loop.

    def poll(self) -> None:
        with self._cond:
            self._requested = True
            self._cond.notify_all()

    def changed(self) -> None:
        """See Env.changed."""
        with self._cond:
            self._changed = True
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
            self.poll()  # a polled source keeps suspended items in place
        self.reply_recalled(key, Disconnected("the handler is draining") if draining else None)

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
        on_demand = False  # a listing was explicitly requested since the pause began
        while (wakeup := self._await_wakeup(due)) is not _Wakeup.DRAIN:
            if wakeup is _Wakeup.PAUSE:
                self._retry.reset()
                self._set_list_error(None)  # the next listing shows whether the error persists
                due, on_demand = None if self.paused else time.monotonic(), False
                continue
            if wakeup is _Wakeup.SOURCE_ERROR:
                due = self._next_after_error(due)
                continue
            if wakeup is _Wakeup.CHANGED and (self.paused or not self._every or self._list_error):
                continue
            on_demand = on_demand or wakeup is _Wakeup.REQUESTED
            wait = self._list_once(on_demand)
            due = None if wait is None else time.monotonic() + wait
        self.report(STOPPED)

    def _await_wakeup(self, due: Optional[float]) -> _Wakeup:
        with self._cond:
            while True:
                left = None if due is None else due - time.monotonic()
                if self.session.draining.is_set():
                    return _Wakeup.DRAIN
                if self._pause_changed:
                    self._pause_changed = False
                    return _Wakeup.PAUSE
                if self._requested:
                    self._requested = False
                    return _Wakeup.REQUESTED
                if self._source_error:
                    return _Wakeup.SOURCE_ERROR
                if self._changed:
                    self._changed = False
                    return _Wakeup.CHANGED
                if left is not None and left <= 0:
                    return _Wakeup.DUE
                self._cond.wait(left)

    def _next_after_error(self, due: Optional[float]) -> Optional[float]:
        """Backs off after a read reported Disconnected. Many items failing together count as one failure,
        and the next listing shows whether the source is back."""
        with self._cond:
            err, self._source_error = self._source_error, None
            if self.paused or self._list_error:
                return due
        self._set_list_error(err)
        return time.monotonic() + max(self._retry.next(), self.throttle.left())

    def _list_once(self, on_demand: bool) -> Optional[float]:
        """Lists once and returns the time until the next listing, or None if none is scheduled."""
        with self.session.in_flight():
            started = time.monotonic()
            with self._cond:
                self._rounds += 1
                self._settled = set()
                self._polling = True
            self._refresh()
            err: Optional[Exception] = None
            truncation: Optional[Truncated] = None
            merged = _MergeResult()
            try:
                items, truncation = self.call_unless_throttled("list", self._list)
                if any(not item.key for item in items):
                    raise ValueError("adapter bug: an item in the listing has no key")
                merged = self._merge(items, started, truncation is not None)
            except Exception as e:
                err = e
            with self._cond:
                self._settled, self._polling = None, False
            if self.session.draining.is_set():
                return None
            if isinstance(err, Busy):
                self._refresh()
                return min(max(self._every, _MIN_POLL_DELAY), 1.0)
            if err is None:
                if merged.complete or merged.truncated:
                    self._publish(merged)
                self._report_omissions(merged.held)
            self._set_list_error(err or truncation)
            return self._wait_after(started, merged, err, on_demand)

    def _list(self) -> tuple[list[Item], Optional[Truncated]]:
        """Lists the source. A truncated listing is an error unless its items can be picked up: kept items
        would never make room for the others."""
        items: list[Item] = []
        try:
            for item in self._source.list():
                items.append(item)
        except Truncated as truncation:
            if not self._may_truncate or not items or any(item.kept for item in items):
                raise
            return items, truncation
        return items, None

    def _wait_after(
        self, started: float, merged: _MergeResult, err: Optional[Exception], on_demand: bool
    ) -> Optional[float]:
        if self.paused:
            return merged.wake if on_demand and err is None else None
        if err is not None:
            return max(self._retry.next(), self.throttle.left())
        self._retry.reset()
        if not self._every:
            return merged.wake
        # Limit listing to a third of the time, or a tenth while items are in flight, so that a slow
        # listing does not delay those items.
        took = time.monotonic() - started
        usual = min(took, self._last_took)  # a single slow listing was a hang, not a large source
        self._last_took = took
        rest = 9 * usual if self._active else 2 * usual
        wait = max(self._every - took, min(rest, _MAX_LISTING_REST))
        return wait if merged.wake is None else min(wait, merged.wake)

    def _merge(self, items: list[Item], started: float, truncated: bool) -> _MergeResult:
        """Merges a listing into the known items.

        A new item is not offered until it is stable. It usually has no fate yet, so a complete listing
        may omit it. But an item in this handler's first listing may have a fate from a previous owner,
        so no listing is complete, or sent, until those items are stable. The same holds for items that a
        truncated listing omitted.
        """
        now = time.monotonic()
        merged = _MergeResult(complete=not truncated, truncated=truncated)
        with self._cond:
            for entry in self._items.values():
                entry.listed = False
            for item in items:
                self._merge_item(item, started, now, merged)
            for key, entry in list(self._items.items()):
                if entry.listed:
                    continue
                if entry.reading or entry.settling or entry.taken >= started:
                    # The item was in flight during the listing and may have had a temporary name. The
                    # result of the operation, or the next listing, shows whether it still exists.
                    entry.held = False
                    merged.offer.append(entry)
                elif not entry.taken or now - entry.taken > _TAKEN_TTL:
                    del self._items[key]
            self._latest, self._truncated = self._rounds, truncated
            self._merged_once = self._merged_once or not truncated
            self._complete = merged.complete or self._complete and not truncated
        return merged

    def _merge_item(self, item: Item, started: float, now: float, merged: _MergeResult) -> None:
        key = wire_key(item.key)
        if self._settled is not None and key in self._settled:
            return  # settled after this listing began
        if item.pending:
            merged.offer.append(_Entry(key, item, since=now, first=False, held=True))
            return
        entry = self._items.get(key)
        if entry is None:
            entry = self._items[key] = _Entry(key, item, since=now, first=self._truncated or not self._merged_once)
        elif entry.listed:
            self.log.warning("duplicate key in listing; ignoring the second item", extra={"key": key})
            return
        if entry.held and item.version != entry.item.version:
            entry.since = now
        entry.item, entry.listed = item, True
        entry.held = item.stable_for > 0 and started - entry.since < item.stable_for
        if item.unopened:
            merged.wake = _MIN_POLL_DELAY
        merged.offer.append(entry)
        if not entry.held:
            return
        merged.held.append(item)
        left = max(0.001, entry.since + item.stable_for - time.monotonic())
        merged.wake = left if merged.wake is None else min(merged.wake, left)
        if entry.first and not self._complete:
            merged.complete = False

    def _publish(self, merged: _MergeResult) -> None:
        """Sends a listing in chunks, skipping items that were settled in the meantime."""
        if self.paused:  # an operator may mark the items that are not stable yet as delivered
            offer = [e for e in merged.offer if not e.item.pending]
        else:
            offer = [e for e in merged.offer if self._ordered or not e.held]
        at = 0
        while True:
            begin, at = at, _chunk_end(offer, at)
            chunk = offer[begin:at]
            final = at == len(offer) and not any(e.held for e in chunk)
            listing = pb.Listing(location=self.name, final=final, truncated=merged.truncated)
            listing.held_back.extend(wire_item(e.key, e.item) for e in chunk if e.held)
            with self._order_lock:
                with self._cond:
                    listing.items.extend(wire_item(e.key, e.item) for e in chunk if not e.held and e.key in self._items)
                self.session.out.put(pb.FromAdapter(listing=listing))
            if final:
                return

    def _report_omissions(self, held: list[Item]) -> None:
        try:
            report = self._omissions.next(held, self._source)
        except Exception:
            self.log.exception("cannot list the entries that the adapter skipped")
            return
        if report is not None:
            self.session.out.put(pb.FromAdapter(left_out=report))

    # State: backing off if the last listing or any settle failed, polling during a listing, else idle.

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
        """Returns the error for an unknown key: the item is gone, or the source has not been listed yet."""
        if not self._merged_once:
            return Disconnected(f"item {key!r}: the source has not been listed yet")
        if self._truncated:
            return Disconnected(f"item {key!r} is not in the latest listing, which is incomplete")
        return Gone(f"item {key!r} is not in the latest listing")

    def take(self, take: pb.Take) -> None:
        with self._cond:
            entry = self._items.get(take.key)
            if entry is not None and entry.reading:
                return  # one reply covers both requests
            refused: Optional[Exception] = None
            if entry is None:
                refused = self._unknown(take.key)
            elif entry.held:
                refused = Disconnected(f"item {take.key!r} may still be growing")
            elif entry.item.unopened:
                refused = Busy(f"item {take.key!r} has not been unpacked yet")
            else:
                entry.reading = True
                self._active += 1
                item = entry.item
        if refused is not None:
            self.reply_read_failed(take.key, refused)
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
            content = self.read(how, lambda: self._source.open(item))
        except Exception as e:
            err = e
        with self._cond:
            self._active -= 1
            if entry := self._items.get(take.key):
                entry.reading = False
                entry.taken = entry.taken if err else time.monotonic()
                if isinstance(err, Gone) and self._keeps_place(entry):
                    err = Busy(str(err))
            if isinstance(err, Disconnected) and not self.session.draining.is_set():
                self._source_error = err
                self._cond.notify_all()
        if err is not None:
            self.reply_read_failed(take.key, err)
        else:
            self.reply_content(take.key, content)

    def _keeps_place(self, gone: _Entry) -> bool:
        """Reports whether an ordered location must be listed again before an item counts as gone. It may only
        have changed, and the items behind it must not overtake its new version. The caller holds _cond."""
        if self.paused or not self._ordered:
            return False
        if not gone.gone_in:
            gone.gone_in = self._rounds
            self.poll()
        return self._latest <= gone.gone_in

    # Settling.

    def settle(self, settle: pb.Settle) -> None:
        with self._cond:
            entry = self._items.get(settle.key)
            if entry is not None and entry.settling:
                return  # one reply covers both requests
            refused = self._unknown(settle.key) if entry is None else None
            if entry is not None:
                entry.settling = True
                self._active += 1
        if refused is not None:
            self.reply_settled(settle.key, refused)
        elif settle.verdict != pb.VERDICT_DELIVERED:  # a polled source leaves such items in place
            self.session.submit(self.workers, lambda: self._settled_as(settle.key, None))
        else:
            retry = Backoff()
            self.session.submit(self.workers, lambda: self._settle(settle.key, retry))

    def _settle(self, key: str, retry: Backoff) -> None:
        """Makes one attempt and schedules a retry on failure. Retries stop when the source confirms, the
        item no longer exists, or a drain leaves it to the next owner."""
        with self._cond:
            item = self._items[key].item  # an entry is never removed while it is settling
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
        self.session.submit(self.workers, lambda: self._settle(key, retry), max(retry.next(), retry_after(err)))

    def _settled_as(self, key: str, err: Optional[Exception]) -> None:
        with self._order_lock:
            with self._cond:
                self._active -= 1
                self._settle_errors.pop(key, None)
                entry = self._items[key]
                entry.settling = False
                if (err is None or isinstance(err, Gone)) and not entry.item.kept:
                    del self._items[key]
                    if self._settled is not None:
                        self._settled.add(key)
            self.reply_settled(key, err)
        self._refresh()


def _chunk_end(entries: list[_Entry], begin: int) -> int:
    """Returns the end of the chunk that starts at begin. A held entry behind a ready one starts another
    chunk, which is how the runtime learns its position."""
    at, size = begin, 0
    while at < len(entries) and at - begin < _CHUNK_ITEMS and size < _CHUNK_BYTES:
        entry = entries[at]
        if at > begin and entry.held and not entries[at - 1].held:
            break
        size += len(entry.key) + 16 + sum(len(k) + len(v) + 8 for k, v in entry.item.context.items())
        at += 1
    return at


def wire_item(key: str, item: Item) -> pb.Item:
    context = wire_context(item.context)
    return pb.Item(
        key=key,
        record=wire_key(item.record),
        context=context,
        size=item.size,
        kept=item.kept,
        unopened=item.unopened,
        recurring=item.recurring,
    )
