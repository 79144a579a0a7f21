"""Processing steps: the interface that a step implements, and its declaration."""

from __future__ import annotations

import datetime
import logging
from dataclasses import dataclass
from typing import Any, Callable, Iterable, Mapping, Protocol, Sequence, TypeVar, runtime_checkable

from .errors import PropertyError, PropertyErrors
from .properties import decode
from .step_input import StepInput
from .step_output import StepOutput

P = TypeVar("P")


class Step(Protocol):
    """Processes messages, on a receive location before routing or on a send port before sending.

    A step may also implement StepWarner, and a close method, which is called when the step is no
    longer needed.
    """

    def process(self, message: StepInput, out: StepOutput, /) -> None:
        """Handles one message. If it returns without using out, the message continues unchanged. Nothing
        is sent until every step has finished, so process may write content and then fail.

        An exception fails the message; raise StepError to give the position. Raise Busy or Disconnected
        if the message should be tried again later instead.

        process is called concurrently for different messages, and again for the same message after a
        failover, so it must have no side effects. Replaced content may differ between runs. Parts must
        be the same in every run, and in the same order.
        """


@runtime_checkable
class StepWarner(Protocol):
    """A step that can raise alerts, such as for a key that expires soon."""

    def warnings(self, now: datetime.datetime, /) -> Iterable[str]:
        """Returns the current warnings. It is called about once a minute, concurrently with process."""


@runtime_checkable
class StepFileValidator(Protocol):
    """A properties class that refers to files from the deployment."""

    def validate_files(self, files: Mapping[str, bytes], /) -> Iterable[PropertyError]:
        """Like validate, and called after it."""


@dataclass(frozen=True)
class StepEnv:
    """The environment in which a step runs."""

    endpoint: str
    """The name of the receive location or send port."""
    files: Mapping[str, bytes]
    """The files that the deployment lists for this step, by relative path with slashes."""
    command_dir: str
    """The only directory from which the step may run programs. Empty if the node allows none."""
    log: "logging.LoggerAdapter[logging.Logger]"
    """Writes to the node's log. Do not log secrets or content."""


@dataclass(frozen=True)
class StepType:
    """A step that an Adapter provides: the result of step."""

    name: str
    summary: str
    properties: type[Any]
    open: Callable[[Any, StepEnv], Step]
    context: Sequence[str]
    splits: bool

    def decode(self, properties: bytes, files: Mapping[str, bytes]) -> Any:
        """Decodes and validates the step's properties, or raises PropertyErrors."""
        decoded = decode(self.properties, properties)
        if isinstance(decoded, StepFileValidator) and (problems := list(decoded.validate_files(files))):
            raise PropertyErrors(problems)
        return decoded


def step(
    properties: type[P],
    open: Callable[[P, StepEnv], Step],
    *,
    name: str,
    summary: str,
    context: Sequence[str] = (),
    splits: bool = False,
) -> StepType:
    """Declares a step. properties is the dataclass for the settings under the step's ``with:`` key, and
    open prepares the step for one endpoint.

    name identifies the step in deployments, and summary is one sentence for `fairlead step list`. context
    lists the properties that the step sets; a name that ends in a dot is a prefix. Set splits if the step
    always splits messages. Send ports cannot use such a step.
    """
    return StepType(name, summary, properties, open, context, splits)
