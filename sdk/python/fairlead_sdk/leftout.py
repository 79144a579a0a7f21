"""Reports the entries that a polled source skips."""

from __future__ import annotations

import time
from typing import Optional

from . import adapter_pb2 as pb
from .source import Item, Omission, Omitter
from .wire import clean

_MAX_ENTRIES = 10_000  # entries per listing
_MAX_NAMES = 3  # per reason
_MAX_GROUPS = 20
_MAX_NAME_BYTES = 2 << 20  # per report


class Omissions:
    """Tracks the entries that a location skips. It tracks them by name, because a file whose time keeps
    changing gets a new key in every listing, yet has been waiting since its name first appeared."""

    def __init__(self, location: str) -> None:
        self._location = location
        self._since: dict[str, float] = {}
        self._listings = 0
        self._reported = pb.LeftOut(location=location)

    def next(self, held: list[Item], source: object) -> Optional[pb.LeftOut]:
        """Processes one listing. Returns the report for the runtime, or None if nothing has changed."""
        left = [
            Omission(common_name(i), f"not the same for the required {i.stable_for:g}s yet: still being written, "
                     "or its time or size changes on every poll", code="unstable")
            for i in held[:_MAX_ENTRIES]
        ]  # fmt: skip
        if isinstance(source, Omitter):
            for omission in source.omitted():
                if len(left) == _MAX_ENTRIES:
                    break
                left.append(omission)
        self._listings += 1
        complete = len(left) < _MAX_ENTRIES and sum(len(clean(one.name).encode()) for one in left) <= _MAX_NAME_BYTES
        now = time.time()
        self._since = {one.name: self._since.get(one.name, now) for one in left}
        left.sort(key=lambda one: (self._since[one.name], one.name))
        message = pb.LeftOut(location=self._location)
        groups: dict[str, pb.LeftOut.Group] = {}
        for one in left:
            if one.reason not in groups:
                if len(groups) == _MAX_GROUPS:
                    continue
                groups[one.reason] = message.groups.add(
                    reason=clean(one.reason), since_ms=int(self._since[one.name] * 1000), unwanted=one.unwanted
                )
            group = groups[one.reason]
            group.code = clean(one.code or "other")
            group.count += 1
            if one.code == "unmatched" and complete:
                group.all_names.append(clean(one.name))
            if len(group.names) < _MAX_NAMES:
                group.names.append(clean(one.name))
        if message == self._reported:
            return None
        self._reported = message
        return pb.LeftOut(location=self._location, groups=message.groups, first=self._listings == 1)


def common_name(item: Item) -> str:
    """Returns the name that all versions of an item share: its path or name, or else its key."""
    for ending in (".path", ".name"):
        for name, value in item.context.items():
            if name.endswith(ending) and value:
                return value
    return item.key
