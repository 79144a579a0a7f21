"""Logging in the format that the runtime reads: one JSON object per line on standard error."""

from __future__ import annotations

import datetime
import json
import logging
import sys
from typing import Any, Mapping, MutableMapping, Optional

_LEVELS = {logging.DEBUG: "DEBUG", logging.INFO: "INFO", logging.WARNING: "WARN", logging.ERROR: "ERROR"}
_STANDARD_FIELDS = frozenset(vars(logging.makeLogRecord({}))) | {"message", "asctime"}


class _JSONFormatter(logging.Formatter):
    def format(self, record: logging.LogRecord) -> str:
        at = datetime.datetime.fromtimestamp(record.created, datetime.timezone.utc)
        line: dict[str, Any] = {
            "time": at.isoformat(),
            "level": _LEVELS.get(min(record.levelno // 10 * 10, logging.ERROR), "DEBUG"),
            "msg": record.getMessage(),
        }
        line.update((k, v) for k, v in vars(record).items() if k not in _STANDARD_FIELDS)
        if record.exc_info:
            line["stack"] = self.formatException(record.exc_info)
        return json.dumps(line, default=str)


class Log(logging.LoggerAdapter):  # type: ignore[type-arg]
    """A logger that merges its own attributes with each call's extra."""

    def process(self, msg: Any, kwargs: MutableMapping[str, Any]) -> tuple[Any, MutableMapping[str, Any]]:
        given: Optional[Mapping[str, object]] = kwargs.get("extra")
        kwargs["extra"] = {**(self.extra or {}), **(given or {})}
        return msg, kwargs


def start(level: str) -> None:
    """Sends all logging in this process to the runtime."""
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(_JSONFormatter())
    root = logging.getLogger()
    root.handlers = [handler]
    names = {text: number for number, text in _LEVELS.items()}
    root.setLevel(names.get(level.upper(), logging.INFO))


def logger(**attributes: object) -> Log:
    return Log(logging.getLogger("fairlead"), attributes)
