"""Reports how many messages wait at a broker."""

from __future__ import annotations

from . import adapter_pb2 as pb
from .endpoint import Location
from .source import BacklogCounter
from .wire import error_text

# A backlog is counted more often while it is not empty.
_BUSY_SECONDS = 1.0
_IDLE_SECONDS = 5.0


def report_backlog(location: Location, counter: BacklogCounter) -> None:
    """Sends the runtime each change of the backlog, until a drain begins."""
    reported = pb.Backlog()
    wait = _BUSY_SECONDS
    while not location.session.draining.wait(wait):
        if location.paused:
            continue
        report = _count(location, counter)
        wait = _BUSY_SECONDS if report.count > 0 else _IDLE_SECONDS
        if report != reported:
            reported = report
            location.session.out.answer(pb.FromAdapter(backlog=report))


def _count(location: Location, counter: BacklogCounter) -> pb.Backlog:
    try:
        b = location.call_unless_throttled("count the backlog", counter.backlog)
        return pb.Backlog(location=location.name, count=b.count, only_unfetched=b.only_unfetched, consumed=b.consumed)
    except Exception as err:
        location.log.debug("cannot count the backlog", extra={"error": error_text(err)})
        return pb.Backlog(location=location.name, count=-1)
