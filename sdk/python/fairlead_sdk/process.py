"""Adapter process startup, connection and shutdown."""

from __future__ import annotations

import os
import signal
import socket
import stat
import sys
import tempfile
import threading

from . import lease, logs
from .adapter import Adapter
from .lease import ProcessLease
from .server import Server

_COOKIE = ("FAIRLEAD_ADAPTER", "6f1c3f0c-9d52-4c36-a7a5-0d1b7d8e5a10")
_CONNECTION = "FAIRLEAD_CONNECTION"
_EXIT_LEASE_ENDED = 75
_EXIT_ORPHANED = 76

# Timeout for the drain triggered by SIGTERM.
_TERMINATE_TIMEOUT = 20.0
# Timeout for session cleanup after the connection closes.
_CLEANUP_TIMEOUT = 7.0
# Timeout for sending the last messages to the runtime.
_FLUSH_TIMEOUT = 1.0
# Default socket timeout, so that the adapter's network calls cannot block forever.
_SOCKET_TIMEOUT = 120.0


def serve(adapter: Adapter) -> None:
    """Runs the adapter. It is the only call that main needs, and it does not return.

    The process exits when the runtime stops it, closes the connection or dies; when the lease expires;
    or after draining on SIGTERM. Standard input and output are reserved for the SDK. Anything that the
    adapter prints goes to the node's log.
    """
    logs.start(os.environ.get("FAIRLEAD_LOG_LEVEL", "info"))
    if problems := adapter.problems():
        sys.exit(f"invalid declaration of adapter {adapter.name!r}: " + "; ".join(problems))
    if os.environ.get(_COOKIE[0]) != _COOKIE[1]:
        sys.exit(
            f"This is the Fairlead adapter {adapter.name} {adapter.version}: {adapter.summary}\n"
            "Do not run it directly. Install it in one of the node.adapter_dirs, and `fairlead run` will start it.\n"
            f"To see its properties, run `fairlead adapter describe {adapter.name}`."
        )
    if _CONNECTION not in os.environ:
        sys.exit("the runtime did not pass a connection (FAIRLEAD_CONNECTION); Python adapters need Fairlead on Linux")
    threading.Thread(target=_watch_stdin, name="stdin", daemon=True).start()
    own = ProcessLease(_EXIT_LEASE_ENDED)
    lease.use(own)
    server = Server(adapter, own)
    ended = threading.Event()
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # meant for the runtime, which may share our terminal
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=_terminate, args=(server, ended)).start())

    descriptor = int(os.environ[_CONNECTION])
    connection = socket.socket(fileno=descriptor)
    connection.set_inheritable(False)
    grpc_server = server.grpc_server()
    closed = _bridge(connection, grpc_server, ended)
    threading.Thread(target=_await_session, args=(server, ended), name="end", daemon=True).start()
    version = 2 if "2" in os.environ.get("PLUGIN_PROTOCOL_VERSIONS", "").split(",") else 1
    print(f"1|{version}|inherited|{descriptor}|grpc|", flush=True)
    sys.stdout = sys.stderr
    socket.setdefaulttimeout(_SOCKET_TIMEOUT)

    ended.wait()
    if server.session is not None:
        server.session.done.wait(_CLEANUP_TIMEOUT)
        server.session.out.sent.wait(_FLUSH_TIMEOUT)
        closed.wait(_FLUSH_TIMEOUT)
    os._exit(0)


def _watch_stdin() -> None:
    """Exits at EOF on standard input. The runtime holds the other end of the pipe open for as long as it
    runs. If standard input is not a pipe, this does nothing."""
    mode = os.fstat(0).st_mode
    if not stat.S_ISFIFO(mode) and not stat.S_ISSOCK(mode):
        return
    while os.read(0, 4096):
        pass
    os._exit(_EXIT_ORPHANED)


def _await_session(server: Server, ended: threading.Event) -> None:
    server.began.wait()
    assert server.session is not None
    server.session.done.wait()
    ended.set()


def _terminate(server: Server, ended: threading.Event) -> None:
    if session := server.session:
        session.drain()
        session.await_idle(_TERMINATE_TIMEOUT)
        session.end()
    ended.set()


def _bridge(connection: socket.socket, grpc_server: object, ended: threading.Event) -> threading.Event:
    """Bridges the inherited connection to the server. Returns an event that is set when it closes.

    grpcio cannot serve on an existing connection. So the server listens on a socket in a private
    directory, which is removed after one connection is made, and two threads copy data between that
    connection and the inherited one.
    """
    with tempfile.TemporaryDirectory(prefix="s", dir=os.environ.get("PLUGIN_UNIX_SOCKET_DIR")) as directory:
        address = os.path.join(directory, "s")
        grpc_server.add_insecure_port("unix:" + address)  # type: ignore[attr-defined]
        grpc_server.start()  # type: ignore[attr-defined]
        inner = socket.socket(socket.AF_UNIX)
        inner.connect(address)
    closed = threading.Event()

    def pump(source: socket.socket, target: socket.socket, over: threading.Event) -> None:
        buffer = memoryview(bytearray(256 << 10))
        try:
            while n := source.recv_into(buffer):
                target.sendall(buffer[:n])
        except OSError:
            pass  # the peer disconnected; treat it as EOF
        over.set()
        try:
            target.shutdown(socket.SHUT_WR)
        except OSError:
            pass

    def runtime_closed() -> None:
        pump(connection, inner, closed)
        ended.set()

    threading.Thread(target=runtime_closed, name="from runtime", daemon=True).start()
    threading.Thread(target=pump, args=(inner, connection, threading.Event()), name="to runtime", daemon=True).start()
    return closed
