"""The adapter's gRPC service."""

from __future__ import annotations

import contextlib
import functools
import threading
from concurrent import futures
from typing import Any, Iterable, Iterator, Optional

import grpc

from . import adapter_pb2 as pb
from .adapter import Adapter
from .examine import examine
from .lease import Lease, unfenced
from .properties import decode
from .session import Session
from .step_server import StepServer
from .wire import check_response

# One message of the maximum size, plus the rest of its frame.
_MAX_FRAME_BYTES = (16 << 20) + 2 * (28 << 10)
# Every message that a step is processing holds a thread. Threads are started on demand.
_MAX_THREADS = 1024


class Server:
    """Implements the Adapter service. A process has one server, which runs a single session."""

    def __init__(self, adapter: Adapter, lease: Lease) -> None:
        self.adapter = adapter
        self.session: Optional[Session] = None
        self.began = threading.Event()
        self._steps = StepServer(adapter.steps)
        self._lease = lease
        self._lock = threading.Lock()

    def describe(self, request: pb.DescribeRequest, context: Any) -> pb.Description:
        a = self.adapter
        d = pb.Description(name=a.name, version=a.version, summary=a.summary, steps=self._steps.describe())
        if a.receive is not None:
            d.receive.schema, d.receive.exclusive = a.receive_schema(), a.receive.exclusive
        if a.send is not None:
            d.send.schema, d.send.probes = a.send_schema(), a.send.probes
            d.send.delivery_ids = True
        return d

    def check(self, request: pb.CheckRequest, context: Any) -> pb.CheckResponse:
        side = self.adapter.receive if request.receive else self.adapter.send
        if side is None:
            problem = pb.CheckResponse.Problem(problem="the adapter does not support this direction")
            return pb.CheckResponse(problems=[problem])
        properties = functools.partial(decode, side.properties, request.properties)
        response = check_response(request.properties, properties)
        if request.receive and hasattr(side.properties, "unnamed_records"):
            with contextlib.suppress(Exception):  # the properties are invalid, or have unresolved references
                response.unnamed_records = properties().unnamed_records()
        return response

    def examine(self, request: pb.ExamineRequest, context: Any) -> pb.Examination:
        with self._lock:
            if self.session is not None:
                problem = "cannot call Examine after Run: this process is serving endpoints"
                context.abort(grpc.StatusCode.FAILED_PRECONDITION, problem)
            with unfenced():
                return examine(self.adapter, request)

    def run(self, messages: Iterator[pb.ToAdapter], context: Any) -> Iterator[pb.FromAdapter]:
        """Serves protocol 1, which has no frames."""
        for frame in self._serve(messages, context):
            yield from frame

    def run_framed(self, frames: Iterator[pb.ToAdapterFrame], context: Any) -> Iterator[pb.FromAdapterFrame]:
        """Serves protocol 2."""
        for frame in self._serve((m for received in frames for m in received.messages), context):
            yield pb.FromAdapterFrame(messages=frame)

    def _serve(self, messages: Iterable[pb.ToAdapter], context: Any) -> Iterator[list[pb.FromAdapter]]:
        with self._lock:
            if self.session is not None:
                context.abort(grpc.StatusCode.FAILED_PRECONDITION, "Run can be called only once per process")
            session = self.session = Session(self.adapter, self._lease)
        self.began.set()
        return session.serve(messages)

    def grpc_server(self) -> Any:
        """Returns a gRPC server for the Adapter and Steps services that is not yet bound to an address."""
        server = grpc.server(
            futures.ThreadPoolExecutor(max_workers=_MAX_THREADS, thread_name_prefix="grpc"),
            options=[("grpc.max_receive_message_length", _MAX_FRAME_BYTES), ("grpc.max_send_message_length", -1)],
        )
        unary, stream = grpc.unary_unary_rpc_method_handler, grpc.stream_stream_rpc_method_handler
        methods = {
            "Describe": unary(self.describe, pb.DescribeRequest.FromString, pb.Description.SerializeToString),
            "Check": unary(self.check, pb.CheckRequest.FromString, pb.CheckResponse.SerializeToString),
            "Examine": unary(self.examine, pb.ExamineRequest.FromString, pb.Examination.SerializeToString),
            "Run": stream(self.run, pb.ToAdapter.FromString, pb.FromAdapter.SerializeToString),
            "RunFramed": stream(self.run_framed, pb.ToAdapterFrame.FromString, pb.FromAdapterFrame.SerializeToString),
        }
        service = grpc.method_handlers_generic_handler("fairlead.adapter.v1.Adapter", methods)
        server.add_generic_rpc_handlers((service, self._steps.handler()))
        return server
