"""The process's Run stream, from Configure to shutdown."""

from __future__ import annotations

import threading
import time
from typing import Any, Iterable, Iterator, Optional, Union

from . import adapter_pb2 as pb
from .adapter import Adapter, Env
from .endpoint import BackgroundError, Location
from .errors import Disconnected, Permanent
from .examine import Examiner
from .lease import Lease
from .logs import logger
from .metrics import MAX_PROCESS_METRICS, Metrics
from .polling import PolledLocation
from .port import Port
from .properties import decode, nested_sources
from .pulling import PulledLocation
from .pushing import PushedLocation
from .scope import Scope
from .sink import ConnectionChecker, Prober, StagingSink
from .source import Omitter, Recaller
from .wire import error_text, wire_error

# Timeout for the endpoints to finish their work and close.
_CLEANUP_TIMEOUT = 5.0
_NESTED_SOURCE = (
    "the adapter's nested SOURCE mark is ignored; if this property changes to select other items, "
    "set `source:` on the location to a new name"
)
# The required and the optional interfaces of each kind of endpoint.
_INTERFACES: dict[type, tuple[str, tuple[type, ...]]] = {
    PolledLocation: ("PolledSource", (Examiner, Omitter)),
    PulledLocation: ("Queue", (Examiner, Recaller)),
    PushedLocation: ("PushedSource", (Examiner, Recaller)),
    Port: ("Sink", (Examiner, Prober, ConnectionChecker, StagingSink)),
}


class Session(Scope):
    def __init__(self, adapter: Adapter, lease: Lease) -> None:
        super().__init__(lease)
        self.done = threading.Event()  # the endpoints are closed
        self._adapter = adapter
        self._log = logger()
        self._config: Optional[pb.Configure] = None
        self._locations: dict[str, Location] = {}
        self._ports: dict[str, Port] = {}
        self._metrics: list[Metrics] = []
        self._interfaces: set[str] = set()
        self._rejections: dict[tuple[str, bool], str] = {}  # by name and receive

    def serve(self, messages: Iterable[pb.ToAdapter]) -> Iterator[list[pb.FromAdapter]]:
        """Yields batches of messages to send, until the session ends."""
        threading.Thread(target=self._receive, args=(messages,), name="main loop", daemon=True).start()
        return self.out.frames()

    def _receive(self, messages: Iterable[pb.ToAdapter]) -> None:
        """The main loop. It never blocks on an endpoint or on sending, so lease renewals and pings are
        always handled promptly."""
        try:
            for message in messages:
                self._handle(message)
        except Exception as err:
            if not self.over.is_set():
                self._log.info("the stream has ended", extra={"error": error_text(err)})
        self.end()

    def _handle(self, m: pb.ToAdapter) -> None:
        kind = m.WhichOneof("kind")
        if kind == "ping":
            self.out.urgent(pb.FromAdapter(pong=pb.Pong(number=m.ping.number, metrics=self._current_metrics())))
        elif kind == "lease":
            self.lease.renew(m.lease.deadline_ns)
        elif kind == "configure":
            if self._config is not None:
                raise ValueError("protocol violation: Configure received twice")
            self._config = m.configure
            threading.Thread(target=self._open_all, args=(m.configure,), name="open", daemon=True).start()
        elif kind == "open":
            threading.Thread(target=self._reopen, args=(self._config, m.open.endpoint), name="open", daemon=True).start()
        elif kind == "close":  # only for a rejected endpoint, which has nothing to release
            self.out.urgent(pb.FromAdapter(closed=pb.Closed(endpoint=m.close.endpoint, receive=m.close.receive)))
        elif kind == "drain":
            self.drain()
        elif kind in ("send", "probe", "publish", "abort", "release"):
            self._handle_port_request(kind, m)
        elif kind in ("poll", "pause", "recall", "take", "settle"):
            self._handle_location_request(kind, m)
        elif kind != "growth":  # only for streaming ports, which this SDK does not support
            self._log.warning("ignoring message of unknown kind; the runtime may be newer than the adapter")

    def _current_metrics(self) -> list[pb.Metric]:
        current = [metric for metrics in self._metrics for metric in metrics.current()]
        # One more than the limit makes the runtime log that some are missing.
        return current[: MAX_PROCESS_METRICS + 1]

    def _handle_port_request(self, kind: str, m: pb.ToAdapter) -> None:
        request = getattr(m, kind)
        port = self._ports.get(request.port)
        if port is not None:
            getattr(port, kind)(request)
            return
        err = wire_error(self._no_endpoint(request.port, receive=False))
        if kind == "send":
            self.out.answer(pb.FromAdapter(sent=pb.Sent(call=request.call, error=err)))
        elif kind != "probe":
            self.out.answer(pb.FromAdapter(resolved=pb.Resolved(call=request.call, error=err)))
        else:
            probed = pb.Probed(call=request.call, arrival=pb.ARRIVAL_UNKNOWN, error=err)
            self.out.answer(pb.FromAdapter(probed=probed))

    def _handle_location_request(self, kind: str, m: pb.ToAdapter) -> None:
        request = getattr(m, kind)
        location = self._locations.get(request.location)
        if location is None:
            answers = {"take": ("read_failed", pb.ReadFailed), "settle": ("settled", pb.Settled),
                       "recall": ("recalled", pb.Recalled)}  # fmt: skip
            if kind in answers:
                name, of = answers[kind]
                err = wire_error(self._no_endpoint(request.location, receive=True))
                reply: Any = of(location=request.location, key=request.key, error=err)
                self.out.answer(pb.FromAdapter(**{name: reply}))
        elif kind == "poll":
            location.poll()
        elif kind == "pause":
            location.pause(request.paused)
        elif kind == "recall":
            location.recall(request.key)
        else:
            getattr(location, kind)(request)

    # Opening.

    def _open_all(self, c: pb.Configure) -> None:
        rejected: list[pb.EndpointState] = []
        threads: dict[tuple[bool, str], threading.Thread] = {}

        def open_one(e: pb.Endpoint) -> None:
            rejected.extend(self._try_open(c, e))

        for e in c.endpoints:
            if (e.receive, e.name) in threads:
                rejected.append(_rejection(e, Permanent("duplicate endpoint name")))
                continue
            threads[e.receive, e.name] = threading.Thread(target=open_one, args=(e,), daemon=True)
            threads[e.receive, e.name].start()
        for thread in threads.values():
            thread.join()
        locations = list(self._locations.values())  # before the runtime can reopen another
        self.out.urgent(pb.FromAdapter(ready=self._ready(rejected, list(self._ports.values()))))
        for location in locations:
            location.start()

    def _reopen(self, c: pb.Configure, e: pb.Endpoint) -> None:
        """Opens an endpoint that was rejected."""
        rejected = self._try_open(c, e)
        ports = [] if rejected or e.receive else [self._ports[e.name]]
        opened = pb.Opened(endpoint=e.name, receive=e.receive, ready=self._ready(rejected, ports))
        self.out.urgent(pb.FromAdapter(opened=opened))
        if rejected:
            return
        endpoint = self._locations[e.name] if e.receive else ports[0]
        endpoint.repeat_report()
        if isinstance(endpoint, Location):
            endpoint.start()

    def _ready(self, rejected: list[pb.EndpointState], ports: list[Port]) -> pb.Ready:
        ready = pb.Ready(reopens=True, rejected=rejected, interfaces=sorted(self._interfaces))
        ready.stagers.extend(port.name for port in ports if port.stager is not None)
        ready.connection_checkers.extend(port.name for port in ports if port.checks_connection)
        return ready

    def _try_open(self, c: pb.Configure, e: pb.Endpoint) -> list[pb.EndpointState]:
        """Returns the endpoint's rejection, if it does not open."""
        try:
            self._open(c, e)
        except Exception as err:
            self._rejections[e.name, e.receive] = error_text(err)
            return [_rejection(e, err)]
        return []

    def _no_endpoint(self, name: str, receive: bool) -> Exception:
        if reason := self._rejections.get((name, receive)):
            return Disconnected(f"endpoint {name!r} is not open: {reason}")
        return Disconnected(f"endpoint {name!r} is not open in this handler")

    def _open(self, c: pb.Configure, e: pb.Endpoint) -> None:
        side = self._adapter.receive if e.receive else self._adapter.send
        if side is None:
            raise Permanent(f"adapter {self._adapter.name} cannot {'receive' if e.receive else 'send'}")
        opened: Optional[Union[Location, Port]] = None
        background = BackgroundError()
        log = logger(endpoint=e.name, side="receive" if e.receive else "send")
        metrics = Metrics(e, log)
        env = Env(
            endpoint=e.name, log=log, add_counter=metrics.add_counter, set_gauge=metrics.set_gauge,
            host=c.host, node=c.node, cluster=c.cluster, epoch=c.epoch, ordered=e.receive and e.ordered,
            max_in_flight=max(1, e.max_in_flight), former_names=tuple(e.former_names),
            note=lambda text: opened.note(text) if opened else None,
            changed=lambda: opened.changed() if isinstance(opened, PolledLocation) else None,
            report_error=background.set, warn_about=background.warn,
        )  # fmt: skip
        try:
            properties: Any = decode(side.properties, e.properties)
        except Exception as err:
            raise Permanent(error_text(err)) from err
        endpoint: Any = side.open(properties, env)
        if endpoint is None:
            raise TypeError("the adapter's open function returned None")
        if self._adapter.receive is side:
            for name in nested_sources(side.properties):
                log.warning(_NESTED_SOURCE, extra={"property": name})
            if self._adapter.receive.is_polled:
                opened = PolledLocation(self, e, endpoint, may_truncate=c.truncated_listings and not e.ordered)
            elif self._adapter.receive.is_pulled:
                opened = PulledLocation(self, e, endpoint)
            else:
                opened = PushedLocation(self, e, endpoint)
            self._locations[e.name] = opened
        elif self._adapter.send is side:
            if isinstance(endpoint, Prober) and not self._adapter.send.probes:
                raise Permanent("the sink implements probe, but the adapter does not declare it; "
                                "pass probes=True to sends")  # fmt: skip
            opened = self._ports[e.name] = Port(self, e, endpoint)
        if opened is not None:
            required, optional = _INTERFACES[type(opened)]
            self._interfaces.update([required], [one.__name__ for one in optional if isinstance(endpoint, one)])
            self._metrics.append(metrics)
            background.attach(opened)

    # Shutdown.

    def drain(self) -> None:
        """Stops accepting new work and sends Drained once nothing is in flight. Settles are still served
        afterward, because the runtime may be waiting for other handlers."""
        if self.draining.is_set():
            return
        self.draining.set()
        threading.Thread(target=self._drain, name="drain", daemon=True).start()

    def _endpoints(self) -> list[Union[Location, Port]]:
        return [*self._locations.values(), *self._ports.values()]

    def _drain(self) -> None:
        for endpoint in self._endpoints():
            endpoint.drain()
        self.await_idle()
        self.out.urgent(pb.FromAdapter(drained=pb.Drained()))

    def end(self) -> None:
        """Ends the session: waits for running jobs, closes the endpoints, then closes the stream."""
        if not self.mark_over():
            return
        until = time.monotonic() + _CLEANUP_TIMEOUT
        endpoints = self._endpoints()
        for endpoint in endpoints:
            endpoint.drain()
        threads = [threading.Thread(target=e.end, args=(until,), daemon=True) for e in endpoints]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(max(0.0, until - time.monotonic()))
        self.lease.stop()
        self.out.close()
        self.done.set()


def _rejection(e: pb.Endpoint, err: Exception) -> pb.EndpointState:
    return pb.EndpointState(endpoint=e.name, receive=e.receive, state=pb.EndpointState.REJECTED, error=wire_error(err))
