"""Properties are the settings under an endpoint's ``endpoint:`` key in a deployment.

An adapter declares them as a dataclass with one field per property. The SDK derives the schema,
defaults, validation and reference documentation from it::

    @dataclass(frozen=True)
    class Mailbox:
        address: Annotated[str, "Server, as host:port.", reach("110", "tls=implicit:995")]
        password: Annotated[Secret, "Password of the account."]
        timeout: Annotated[Duration, "Maximum time to wait for a response."] = Duration("30s")
        tls: Annotated[Literal["none", "implicit"], "How the connection is encrypted."] = "none"

        def validate(self) -> Iterator[PropertyError]: ...

A field without a default is required. Unknown properties are rejected.
"""

from __future__ import annotations

import dataclasses
import difflib
import json
import re
from typing import Annotated, Any, Iterable, Literal, Protocol, TypeVar, Union, get_args, get_origin
from typing import get_type_hints, runtime_checkable

from .errors import PropertyError, PropertyErrors

P = TypeVar("P")


@runtime_checkable
class Properties(Protocol):
    """A properties class that validates rules that types cannot express."""

    def validate(self) -> Iterable[PropertyError]: ...


class Secret:
    """A sensitive property. It is printed and logged as ***."""

    __slots__ = ("_value",)

    def __init__(self, value: str = "") -> None:
        self._value = value

    def reveal(self) -> str:
        """Returns the secret in plain text."""
        return self._value

    def __str__(self) -> str:
        return "***" if self._value else ""

    __repr__ = __str__

    def __bool__(self) -> bool:
        return bool(self._value)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Secret) and other._value == self._value

    def __hash__(self) -> int:
        return hash(self._value)

    def __reduce__(self) -> Any:
        raise TypeError("a Secret cannot be pickled")


_UNITS = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0, "h": 3600.0}
_DURATION = r"^([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+$|^0$"


class Duration(float):
    """A property such as "30s" or "1h30m". Its value is in seconds, and str returns the original text."""

    text: str

    def __new__(cls, text: str) -> "Duration":
        if not re.match(_DURATION, text):
            raise ValueError(f"{text!r} is not a duration; use a value such as 30s, 5m or 1h30m")
        parts = re.findall(r"([0-9.]+)([a-zµ]+)", text)
        self = super().__new__(cls, sum(float(n) * _UNITS[unit] for n, unit in parts))
        self.text = text
        return self

    def __str__(self) -> str:
        return self.text


@dataclasses.dataclass(frozen=True)
class Keywords:
    """Extra JSON Schema keywords for a property, such as Keywords({"minimum": 1})."""

    of: dict[str, Any]


def reach(port: str, *ports: str, instead: bool = False) -> Keywords:
    """Marks the property that holds the server's address: a host, host:port or URL, or a comma-separated
    list of them. Other nodes use it to test whether they can reach a server that this node cannot.

    port is the default port. A further argument such as "tls=implicit:995" sets the default for when
    that property has that value. instead marks a proxy: if it is set, only it must be reachable.
    """
    table = {"": port}
    for one in ports:
        condition, _, number = one.rpartition(":")
        table[condition] = number
    for condition, number in table.items():
        if not number.isdecimal() or condition and "=" not in condition:
            raise ValueError(f'reach: {condition}:{number} is not "PORT" or "PROPERTY=VALUE:PORT"')
    marks: dict[str, Any] = {"x-fairlead-reach": True, "x-fairlead-default-ports": table}
    if instead:
        marks["x-fairlead-reach-instead"] = True
    return Keywords(marks)


SOURCE = Keywords({"x-fairlead-source": True})
"""Marks the properties that identify a source, because different sources may use the same item keys.
Mark all of them, including the address. The default is the properties marked with reach plus the property
"user"; a deployment that changes any other, except a secret or duration, must then say whether the source
is still the same. Marks in nested dataclasses are ignored."""

LOCAL = Keywords({"x-fairlead-local-path": True})
"""Marks a path on the node. A team needs a directory grant for it, or a file grant if its name ends in _file."""

DESTINATION = Keywords({"x-fairlead-destination": True})
"""Marks the send port properties that determine where messages go, in addition to those marked with
reach. If none is marked, all properties count except secrets and durations."""

DESTINATION_PATH = Keywords({"x-fairlead-destination": "path"})
"""Like DESTINATION, for a directory: /out and /out/ are the same destination."""


def several(*values: str) -> Keywords:
    """Lists the values of a receive property that can produce multipart messages."""
    return Keywords({"x-fairlead-several-parts": list(values)})


def schema(properties: type[Any]) -> dict[str, Any]:
    """Returns the JSON Schema of a properties class."""
    if not dataclasses.is_dataclass(properties):
        raise TypeError(f"properties type {properties.__name__} must be a dataclass")
    hints = get_type_hints(properties, include_extras=True)
    fields: dict[str, Any] = {}
    required = []
    for field in dataclasses.fields(properties):
        at = _schema_of(hints[field.name])
        default = _default(field)
        if default is dataclasses.MISSING:
            required.append(field.name)
        elif default not in (None, "", [], {}) and not isinstance(default, Secret):
            at["default"] = _as_json(default)
        fields[field.name] = at
    of: dict[str, Any] = {"type": "object", "properties": fields, "additionalProperties": False}
    if required:
        of["required"] = required
    return of


def nested_sources(properties: type[Any]) -> list[str]:
    """Returns the unmarked properties that contain a SOURCE mark, which the runtime ignores."""

    def contains_mark(at: dict[str, Any]) -> bool:
        return "x-fairlead-source" in at or any(map(contains_mark, at.get("properties", {}).values()))

    fields = schema(properties)["properties"]
    return [name for name, at in fields.items() if "x-fairlead-source" not in at and contains_mark(at)]


def _as_json(default: Any) -> Any:
    """Returns a default as a deployment would write it, without its secrets."""
    if dataclasses.is_dataclass(default):
        default = {field.name: getattr(default, field.name) for field in dataclasses.fields(default)}
    if isinstance(default, dict):
        return {name: _as_json(v) for name, v in default.items() if v is not None and not isinstance(v, Secret)}
    if isinstance(default, list):
        return [_as_json(v) for v in default if not isinstance(v, Secret)]
    return str(default) if isinstance(default, Duration) else default


def _default(field: dataclasses.Field[Any]) -> Any:
    if field.default_factory is not dataclasses.MISSING:
        return field.default_factory()
    return field.default


def _plain(hint: Any) -> tuple[Any, tuple[Any, ...]]:
    """Returns the type without Annotated and Optional, and the Annotated metadata."""
    notes: tuple[Any, ...] = ()
    if get_origin(hint) is Annotated:
        hint, *more = get_args(hint)
        notes = tuple(more)
    of = [arg for arg in get_args(hint) if arg is not type(None)]
    if get_origin(hint) is Union or type(hint).__name__ == "UnionType":
        if len(of) != 1:
            raise TypeError(f"{hint}: unions other than Optional are not supported")
        hint = of[0]
    return hint, notes


_SIMPLE: dict[Any, dict[str, Any]] = {
    str: {"type": "string"},
    int: {"type": "integer"},
    float: {"type": "number"},
    bool: {"type": "boolean"},
    Secret: {"type": "string", "writeOnly": True},
    Duration: {"type": "string", "pattern": _DURATION, "examples": ["30s", "5m"]},
}


def _schema_of(hint: Any) -> dict[str, Any]:
    hint, notes = _plain(hint)
    origin, args = get_origin(hint), get_args(hint)
    if hint in _SIMPLE:
        at = dict(_SIMPLE[hint])
    elif origin is Literal:
        at = {"type": "string", "enum": list(args)}
    elif origin is list:
        at = {"type": "array", "items": _schema_of(args[0])}
    elif origin is dict:
        at = {"type": "object", "additionalProperties": _schema_of(args[1])}
    elif isinstance(hint, type) and dataclasses.is_dataclass(hint):
        at = schema(hint)
    else:
        raise TypeError(f"{hint}: unsupported property type")
    for note in notes:
        if isinstance(note, str):
            at["description"] = note
        elif isinstance(note, Keywords):
            at.update(note.of)
    return at


def decode(properties: type[P], data: bytes) -> P:
    """Decodes an endpoint's properties from JSON and applies the defaults.

    It validates names, types and required properties, calls validate, and raises all problems together
    as PropertyErrors. It does not check ranges or patterns, which the runtime has already validated
    against the schema.
    """
    try:
        given = json.loads(data or b"{}")
    except ValueError as err:
        raise PropertyErrors([PropertyError("", f"properties must be a JSON object: {err}")]) from err
    problems: list[PropertyError] = []
    decoded: P = _object(properties, given, "", problems)
    if not problems and isinstance(decoded, Properties):
        problems.extend(decoded.validate())
    if problems:
        raise PropertyErrors(problems)
    return decoded


def _object(of: Any, given: Any, at: str, problems: list[PropertyError]) -> Any:
    if not isinstance(given, dict):
        problems.append(PropertyError(at.rstrip("."), f"is {_kind(given)}; expected an object"))
        return None
    hints = get_type_hints(of, include_extras=True)
    known = {field.name: field for field in dataclasses.fields(of)}
    before = len(problems)
    values = {}
    for name, value in sorted(given.items()):
        if name not in known:
            near = difflib.get_close_matches(name, known, 1)
            hint = f"did you mean {near[0]}?" if near else "valid properties: " + ", ".join(known)
            problems.append(PropertyError(at + name, f"is unknown; {hint}"))
            continue
        values[name] = _value(hints[name], value, at + name, problems)
    for name, field in known.items():
        if name not in given and _default(field) is dataclasses.MISSING:
            problems.append(PropertyError(at + name, "is required"))
    return of(**values) if len(problems) == before else None


def _kind(value: Any) -> str:
    kinds = {bool: "a bool", str: "a string", list: "a list", dict: "an object", type(None): "null"}
    return kinds.get(type(value), "a number")


_WANTED: dict[Any, tuple[tuple[type, ...], str]] = {
    str: ((str,), "a string"),
    int: ((int,), "a whole number"),
    float: ((int, float), "a number"),
    bool: ((bool,), "true or false"),
    Secret: ((str,), "a string"),
    Duration: ((str,), "a duration such as 30s"),
}


def _value(hint: Any, given: Any, at: str, problems: list[PropertyError]) -> Any:
    hint, _ = _plain(hint)
    origin, args = get_origin(hint), get_args(hint)
    if dataclasses.is_dataclass(hint):
        return _object(hint, given, at + ".", problems)
    if origin is list and isinstance(given, list):
        return [_value(args[0], one, f"{at}.{i}", problems) for i, one in enumerate(given)]
    if origin is dict and isinstance(given, dict):
        return {name: _value(args[1], one, f"{at}.{name}", problems) for name, one in given.items()}
    if origin is Literal:
        if given not in args:
            problems.append(PropertyError(at, "must be one of " + ", ".join(map(str, args))))
        return given
    types, want = _WANTED.get(hint, ((), "a list" if origin is list else "an object"))
    if not isinstance(given, types) or isinstance(given, bool) and hint is not bool:
        problems.append(PropertyError(at, f"is {_kind(given)}; expected {want}"))
        return None
    if hint not in (Secret, Duration):
        return given
    try:
        return hint(given)
    except ValueError as err:
        problems.append(PropertyError(at, str(err)))
        return None
