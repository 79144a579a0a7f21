"""Keeps refused logins from locking an account. docs/protocol.md describes the shared files."""

from __future__ import annotations

import contextlib
import hmac
import json
import os
import sys
import time
from typing import Any, Callable, Iterator, TypeVar

from .adapter import Env
from .errors import LoginRefused
from .properties import Secret

T = TypeVar("T")

_WAIT_SECONDS = (15, 2 * 60, 15 * 60, 30 * 60)  # after each failed login
_TRUSTED_MS = 1000  # how long logins may run concurrently after one has succeeded
_TURN_MAX = 20.0  # the longest wait for another login, which may hang
_CAUSE_MAX = 1000


def log_in(env: Env, server: str, user: str, secret: Secret, connect: Callable[[], T]) -> T:
    """Calls connect, which dials and logs in, and returns its result.

    After connect has raised LoginRefused, every endpoint on the node with these credentials gets that
    error without a login for 15 seconds, then 2, 15 and 30 minutes, or until an operator asks for a retry.
    """
    if not os.environ.get("FAIRLEAD_LOGINS") or not secret.reveal():
        return connect()
    path = _path(server.lower(), user, secret.reveal(), "")
    with _turn(path):
        last = _read(path)
        if _must_wait(last, env):
            raise _explain(last, env)
        try:
            connection = connect()
        except LoginRefused as err:
            last = _read(path)
            if _must_wait(last, env):  # overlapping logins count as one
                raise _explain(last, env) from err
            failures = last["failures"] + 1
            seconds = _WAIT_SECONDS[min(failures, len(_WAIT_SECONDS)) - 1]
            record = {"at": _now(), "failures": failures, "until": _now() + seconds * 1000, "cause": str(err)[:_CAUSE_MAX]}
            try:
                _write(path, record)
            except OSError as failed:
                raise LoginRefused(f"{err}; cannot pause logins, so the server may lock the account: {failed}") from err
            raise _explain(record, env) from err
        with contextlib.suppress(OSError):  # the connection is usable either way
            _write(path, {"at": _now()})
        return connection


def _must_wait(last: dict[str, Any], env: Env) -> bool:
    retry_requested = _read(_path("retry", env.endpoint))["at"] > last["at"]
    return int(last["at"]) <= _now() < int(last["until"]) and not retry_requested


def _explain(record: dict[str, Any], env: Env) -> LoginRefused:
    until = time.strftime("%H:%M:%S", time.gmtime(record["until"] / 1000))
    return LoginRefused(
        f"{record['cause']}; logins are paused until {until} UTC to avoid an account lockout; to retry sooner, "
        f"change the secret or run `fairlead port start` or `fairlead location start` for {env.endpoint}"
    )


@contextlib.contextmanager
def _turn(path: str) -> Iterator[None]:
    """Makes logins run one at a time until one succeeds."""
    with contextlib.ExitStack() as held:
        with contextlib.suppress(OSError):  # an unusable directory never prevents a login
            lock = held.enter_context(open(path + ".lock", "ab"))
            deadline = time.monotonic() + _TURN_MAX
            while time.monotonic() < deadline:
                if _is_trusted(_read(path)) or _try_lock(lock.fileno()):
                    break
                time.sleep(0.016)
        yield


def _try_lock(descriptor: int) -> bool:
    try:
        if sys.platform == "win32":
            import msvcrt

            msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)
        else:
            import fcntl

            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (BlockingIOError, PermissionError):
        return False
    return True


def _is_trusted(record: dict[str, Any]) -> bool:
    return not record["failures"] and abs(_now() - int(record["at"])) < _TRUSTED_MS


def _now() -> int:
    return int(time.time() * 1000)


def _path(*key: str) -> str:
    salt = os.environ.get("FAIRLEAD_LOGINS_SALT", "")
    name = hmac.new(salt.encode(), "\0".join(key).encode(), "sha256").hexdigest()
    return os.path.join(os.environ["FAIRLEAD_LOGINS"], name)


def _read(path: str) -> dict[str, Any]:
    record: dict[str, Any] = {"at": 0, "failures": 0, "until": 0, "cause": ""}
    with contextlib.suppress(OSError, ValueError), open(path, "rb") as file:
        record.update(json.load(file))
    return record


def _write(path: str, record: dict[str, Any]) -> None:
    temp = f"{path}.{os.urandom(8).hex()}"
    try:
        with open(temp, "w", encoding="utf-8") as file:
            json.dump(record, file)
        os.replace(temp, path)
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.remove(temp)
