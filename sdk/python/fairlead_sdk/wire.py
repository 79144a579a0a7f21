"""Converts keys, text and errors to length-limited, valid UTF-8 for the protocol."""

from __future__ import annotations

import hashlib
import json
import os
import re
from typing import Callable, Iterable, Mapping, Optional

from . import adapter_pb2 as pb
from .dropped import Dropped
from .errors import AdapterError, Busy, Disconnected, Gone, Interrupted, LoginRefused, Permanent, PropertyErrors, Throttled, is_unanswered

MAX_KEY_BYTES = 1024
MAX_ERROR_BYTES = 4096

_HASHED = "sha256:"
_ESCAPED = "bytes:"


def escape_invalid(text: str) -> str:
    """Replaces bytes that are not valid UTF-8, which Python represents as surrogates, with %XX."""
    if text.isascii():
        return text
    escaped = "".join(f"%{ord(c) - 0xDC00:02X}" if "\udc80" <= c <= "\udcff" else c for c in text)
    return escaped.encode("utf-8", "replace").decode("utf-8")


def wire_answer(text: str) -> str:
    """Converts a reported address or answer to one line of at most 512 bytes. The ellipsis lets the
    runtime recognize the start of a secret that was cut off."""
    line = clean(text).encode()
    return line.decode() if len(line) <= 512 else line[:509].decode(errors="ignore") + "..."


def clean(text: str) -> str:
    """Converts text from a server to a single line of valid UTF-8."""
    return escape_invalid(re.sub(r"[\x00-\x1f\x7f]", " ", text.strip()))


def wire_key(key: str) -> str:
    """Returns the key as the ledger stores it. The mapping is deterministic and keeps distinct keys distinct."""
    wire = key
    if escape_invalid(key) != key or key.startswith((_HASHED, _ESCAPED)):
        wire = _ESCAPED + escape_invalid(key.replace("%", "%25"))
    if len(wire.encode()) > MAX_KEY_BYTES:
        return _HASHED + hashlib.sha256(os.fsencode(key)).hexdigest()
    return wire


def source_key(wire: str) -> str:
    """Reverses wire_key. It fails for hashed keys."""
    if wire.startswith(_HASHED):
        raise Permanent(
            f"cannot recall the item: its key is longer than {MAX_KEY_BYTES} bytes, so only its hash was stored"
        )
    if not wire.startswith(_ESCAPED):
        return wire
    escaped = wire[len(_ESCAPED) :].encode()
    raw = re.sub(rb"%([0-9A-Fa-f]{2})", lambda m: bytes([int(m[1], 16)]), escaped)
    return os.fsdecode(raw)


def wire_context(context: Mapping[str, str]) -> dict[str, str]:
    return {escape_invalid(k): escape_invalid(v) for k, v in context.items()}


def wire_dropped(dropped: Iterable[Dropped]) -> list[pb.Dropped]:
    return [pb.Dropped(name=clean(d.name), reason=clean(d.reason)) for d in dropped]


def error_text(err: BaseException) -> str:
    text = str(err)
    if not text or not isinstance(err, (AdapterError, OSError)):
        text = f"{type(err).__name__}: {text}".rstrip(": ")
    raw = escape_invalid(text).encode()
    if len(raw) <= MAX_ERROR_BYTES:
        return raw.decode()
    return raw[:MAX_ERROR_BYTES].decode("utf-8", "ignore") + "..."


def wire_error(err: Optional[BaseException]) -> Optional[pb.Error]:
    return None if err is None else classify(err)


def classify(err: BaseException) -> pb.Error:
    kind = pb.Error.RETRYABLE
    for of, its in (
        (Permanent, pb.Error.PERMANENT),
        (Disconnected, pb.Error.DISCONNECTED),
        (Gone, pb.Error.GONE),
        (Busy, pb.Error.BUSY),
    ):
        if isinstance(err, of):
            kind = its
    error = pb.Error(kind=kind, text=error_text(err), unanswered=is_unanswered(err), throttled=isinstance(err, Throttled))
    error.interrupted = isinstance(err, Interrupted)
    if isinstance(err, LoginRefused):
        error.check = pb.Error.CHECK_FAILED  # no message is to blame
        error.code = "login-paused"
    return error


def check_response(properties: bytes, validate: Callable[[], object]) -> pb.CheckResponse:
    """Returns the problems that validate raises, except for properties that contain a reference."""
    response = pb.CheckResponse()
    try:
        validate()
    except PropertyErrors as err:
        for p in err.problems:
            if not _is_reference(properties, p.name):
                response.problems.add(property=p.name, problem=p.problem)
    except Exception as err:
        response.problems.add(problem=error_text(err))
    return response


def _is_reference(properties: bytes, name: str) -> bool:
    """Returns whether the property contains a reference (${...}), which cannot be validated yet."""
    try:
        value = json.loads(properties).get(name.split(".")[0])
    except (ValueError, AttributeError):
        return False
    return "${" in json.dumps(value)
