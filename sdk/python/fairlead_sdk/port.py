"""A send port with its sink."""

from __future__ import annotations

import traceback
from typing import Callable, Mapping, Optional

from . import adapter_pb2 as pb
from .connection import Connection
from .echoed import without_message_values
from .endpoint import BACKING_OFF, IDLE, Endpoint
from .errors import Disconnected, Permanent, Throttled
from .scope import Scope
from .sink import MAX_RECEIPT_BYTES, Arrival, ConnectionChecker, Message, MessagePart, Prober, Sink, StagingSink
from .wire import escape_invalid, wire_answer, wire_dropped, wire_error

# The maximum number of calls queued beyond max_in_flight.
_MAX_QUEUED = 4096

_ARRIVALS = {
    Arrival.ARRIVED: pb.ARRIVAL_ARRIVED,
    Arrival.ABSENT: pb.ARRIVAL_ABSENT,
    Arrival.UNKNOWN: pb.ARRIVAL_UNKNOWN,
}


def sdk_message(m: pb.Message, staged: bool = False) -> Message:
    """Converts a protocol message for a sink. A staged message has no content."""
    if not m.id or not m.parts:
        raise Permanent(
            f"invalid message {m.id!r} with {len(m.parts)} parts: a message needs an ID and at least one part"
        )
    parts = [
        MessagePart(p.name, p.content_type, p.size, p.sha256, inline=p.inline, path=p.spooled, staged=staged)
        for p in m.parts
    ]
    return Message(m.id, dict(m.context), parts, m.redelivered, m.attempted, m.delivery_id)


class Port(Endpoint):
    def __init__(self, session: Scope, config: pb.Endpoint, sink: Sink) -> None:
        super().__init__(session, config)
        self._sink = sink
        self._connection = Connection(self._check_connection)
        self.checks_connection = isinstance(sink, ConnectionChecker)
        self.stager = sink if isinstance(sink, StagingSink) and sink.stages() else None

    def send(self, m: pb.Send) -> None:
        self._do(lambda: self._send(m), lambda err: self._reply_sent(m.call, pb.Sent(error=wire_error(err))))

    def probe(self, m: pb.Probe) -> None:
        self._do(lambda: self._probe(m), lambda err: self._reply_probed(m.call, Arrival.UNKNOWN, err))

    def publish(self, m: pb.Publish) -> None:
        def call(sink: StagingSink) -> pb.Resolved:
            message = sdk_message(m.message, staged=True)
            result = sink.publish(message, m.receipt, m.repeated)
            if result.arrival is not Arrival.ARRIVED:
                return pb.Resolved(arrival=pb.ARRIVAL_UNKNOWN)
            replaced = escape_invalid(message.replaced)
            resolved = pb.Resolved(arrival=pb.ARRIVAL_ARRIVED, inferred=result.inferred, replaced=replaced)
            _add_reports(resolved, message)
            return resolved

        self._resolve(m.call, "publish", call, m.message.context)

    def abort(self, m: pb.Abort) -> None:
        self._resolve(m.call, "abort", lambda sink: pb.Resolved(arrival=_ARRIVALS[sink.abort(m.receipt)]), {})

    def release(self, m: pb.Release) -> None:
        def call(sink: StagingSink) -> pb.Resolved:
            sink.release(m.receipt)
            return pb.Resolved()

        self._resolve(m.call, "release", call, {})

    def _resolve(
        self, number: int, what: str, call: Callable[[StagingSink], pb.Resolved], context: Mapping[str, str]
    ) -> None:
        """Answers a publish, abort or release. They complete work that has begun, so a drain allows them."""

        def answer(resolved: pb.Resolved) -> None:
            resolved.call = number
            self.session.out.answer(pb.FromAdapter(resolved=resolved))

        def fail(err: Exception) -> None:
            answer(pb.Resolved(error=wire_error(err)))

        def job() -> None:
            failure: Optional[Exception] = None
            try:
                resolved = self.call(what, lambda: call(self._staging_sink()))
            except Exception as err:
                failure = err
            self._report_result(failure, context)
            if failure is not None:
                error = self._connection.explain(failure) if what == "publish" else wire_error(failure)
                resolved = pb.Resolved(error=error)
            answer(resolved)

        self._do(job, fail, while_draining=True)

    def _staging_sink(self) -> StagingSink:
        if self.stager is None:
            raise Permanent(f"send port {self.name!r} is not configured to stage messages")
        return self.stager

    def _do(self, job: Callable[[], None], refuse: Callable[[Exception], None], while_draining: bool = False) -> None:
        """Runs the job on a worker. Calls refuse instead during a drain or if the queue is full."""
        if self.workers.waiting >= _MAX_QUEUED:
            refuse(Disconnected(f"more than {_MAX_QUEUED} calls are queued on this port"))
            return

        def work() -> None:
            if self.session.draining.is_set() and not while_draining:
                refuse(Disconnected("the handler is draining"))
            else:
                job()

        self.session.submit(self.workers, work)

    def _send(self, m: pb.Send) -> None:
        failure: Optional[Exception] = None
        try:
            message, receipt = sdk_message(m.message), ""
            self._connection.require()
            if m.stage:
                receipt = self.call_unless_throttled("stage", lambda: self._stage(message))
            else:
                self.call_unless_throttled("send", lambda: self._sink.send(message))
            dropped = wire_dropped(message.dropped)
            sent = pb.Sent(receipt=receipt, replaced=escape_invalid(message.replaced), dropped=dropped)
            _add_reports(sent, message)
        except Exception as err:
            failure = err
        self._report_result(failure, m.message.context)
        if failure is None:
            self.log_dropped(dropped)
        else:  # outside the except clause, or the check's exception would seem to be caused by the send's
            sent = pb.Sent(error=self._connection.explain(failure))
        self._reply_sent(m.call, sent)

    def _check_connection(self) -> bool:
        """Returns False if the endpoint cannot be tested."""

        def check(checker: ConnectionChecker) -> bool:
            try:
                checker.check_connection()
            except NotImplementedError:
                return False
            return True

        sink = self._sink
        if not isinstance(sink, ConnectionChecker):
            return False
        return self.call_unless_throttled("check the connection", lambda: check(sink))

    def _stage(self, message: Message) -> str:
        sink = self._staging_sink()
        receipt = sink.stage(message)
        if receipt and receipt == escape_invalid(receipt) and len(receipt.encode()) <= MAX_RECEIPT_BYTES:
            return receipt
        if receipt:
            sink.abort(receipt)  # the runtime never sees this receipt, so it cannot abort it
        raise Permanent(f"adapter bug: invalid receipt; a receipt must be 1 to {MAX_RECEIPT_BYTES} bytes of UTF-8")

    def _probe(self, m: pb.Probe) -> None:
        answer = Arrival.UNKNOWN
        err: Optional[Exception] = None
        found: Optional[Message] = None
        if m.connection_only:
            passed, err = self._connection.run()
            if passed:
                answer = Arrival.ARRIVED
                self.report(IDLE)
        elif isinstance(self._sink, Prober):
            sink = self._sink
            try:
                message = sdk_message(m.message)
                answer = self.call_unless_throttled("probe", lambda: sink.probe(message))
                found = message if answer is Arrival.ARRIVED else None
            except Exception as e:
                err = e
            self._report_result(err, m.message.context)
        self._reply_probed(m.call, answer, err, found)

    def _report_result(self, err: Optional[Exception], context: Mapping[str, str]) -> None:
        if err is None:
            self.report(IDLE)
        elif isinstance(err, Disconnected) and not self.session.over.is_set():
            text = without_message_values(str(err), context)
            if text != str(err):
                err = Throttled(text) if isinstance(err, Throttled) else Disconnected(text)
            self.report(BACKING_OFF, err)

    def log_unexpected(self, what: str, err: Exception) -> None:
        """Omits the exception's text, which may echo a credential. The runtime masks and logs it."""
        stack = "".join(traceback.format_tb(err.__traceback__)) + type(err).__name__
        self.log.error("adapter raised an unexpected exception", extra={"call": what, "stack": stack})

    def _reply_sent(self, call: int, sent: pb.Sent) -> None:
        sent.call = call
        self.session.out.answer(pb.FromAdapter(sent=sent))

    def _reply_probed(
        self, call: int, answer: Arrival, err: Optional[Exception], found: Optional[Message] = None
    ) -> None:
        probed = pb.Probed(call=call, arrival=_ARRIVALS[answer], error=wire_error(err))
        if found:
            _add_reports(probed, found)
        self.session.out.answer(pb.FromAdapter(probed=probed))

    def close(self) -> None:
        self._sink.close()


def _add_reports(reply: pb.Sent | pb.Resolved | pb.Probed, message: Message) -> None:
    reply.written = escape_invalid(message.written)
    reply.address, reply.answer = map(wire_answer, message.answer)
    if not isinstance(reply, pb.Probed):
        reply.superseded = message.superseded
