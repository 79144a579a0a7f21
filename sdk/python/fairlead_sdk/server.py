"""The adapter's gRPC service."""

from __future__ import annotations

import json
import threading
from concurrent import futures
from typing import Any, Iterable, Iterator, Optional

import grpc

from . import adapter_pb2 as pb
from .adapter import Adapter
from .errors import PropertyErrors
from .examine import examine
from .lease import Lease
from .properties import decode
from .session import Session
from .wire import error_text

# One message of the maximum size, plus the rest of its frame.
_MAX_FRAME_BYTES = (16 << 20) + 2 * (28 << 10)


class Server:
    """Implements the Adapter service. A process has one server, which runs a single session."""

    def __init__(self, adapter: Adapter, lease: Lease) -> None:
        self.adapter = adapter
        self.session: Optional[Session] = None
        self.began = threading.Event()
        self._lease = lease
        self._lock = threading.Lock()

    def describe(self, request: pb.DescribeRequest, context: Any) -> pb.Description:
        a = self.adapter
        d = pb.Description(name=a.name, version=a.version, summary=a.summary)
        if a.receive is not None:
            d.receive.schema, d.receive.exclusive = a.receive_schema(), a.receive.exclusive
        if a.send is not None:
            d.send.schema, d.send.probes = a.send_schema(), a.send.probes
        return d

    def check(self, request: pb.CheckRequest, context: Any) -> pb.CheckResponse:
        side = self.adapter.receive if request.receive else self.adapter.send
        response = pb.CheckResponse()
        if side is None:
            response.problems.add(problem="the adapter does not support this direction")
            return response
        try:
            decode(side.properties, request.properties)
        except PropertyErrors as err:
            for p in err.problems:
                if not _is_reference(request.properties, p.name):
                    response.problems.add(property=p.name, problem=p.problem)
        except Exception as err:
            response.problems.add(problem=error_text(err))
        return response

    def examine(self, request: pb.ExamineRequest, context: Any) -> pb.Examination:
        if self.session is not None:
            context.abort(
                grpc.StatusCode.FAILED_PRECONDITION, "cannot call Examine after Run: this process is serving endpoints"
            )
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
        """Returns a gRPC server for this service that is not yet bound to an address."""
        server = grpc.server(
            futures.ThreadPoolExecutor(max_workers=4, thread_name_prefix="grpc"),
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
        server.add_generic_rpc_handlers((service,))
        return server


def _is_reference(properties: bytes, name: str) -> bool:
    """Returns whether the property contains a reference (${...}), which cannot be validated yet."""
    try:
        value = json.loads(properties).get(name.split(".")[0])
    except (ValueError, AttributeError):
        return False
    return "${" in json.dumps(value)
