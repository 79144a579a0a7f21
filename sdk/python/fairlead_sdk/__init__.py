"""The Python SDK for writing Fairlead adapters.

An adapter connects Fairlead to one kind of endpoint, such as FTP or a message queue. It ships as a
single executable, fairlead-adapter-NAME, that calls serve. An adapter can receive, send, or both:

- a PolledSource lists, opens and settles items;
- a Queue hands out one message at a time;
- a PushedSource receives items and passes each one to a deliver function;
- a Sink sends messages. It is also a Prober if it can check whether a message arrived, and a
  StagingSink if it can store a message invisibly and publish it later.

The same executable can provide processing steps, which inspect, change or split messages; see Step.

Endpoint properties are an annotated dataclass; see the properties module. The SDK handles
scheduling, concurrency, backoff, waiting for growing files to become stable, spooling of large
content, lease enforcement and graceful shutdown. An exception in one endpoint does not affect the
others; see the errors module for what each exception means.
"""

from .adapter import Adapter, Env, polled, pulled, pushed, sends
from .dropped import Dropped
from .errors import (
    AdapterError,
    Busy,
    Disconnected,
    GivenOnce,
    Gone,
    Interrupted,
    LoginRefused,
    Permanent,
    PropertyError,
    PropertyErrors,
    StepError,
    Throttled,
    Truncated,
    Unanswered,
    is_unanswered,
)
from .examine import Examination, Examiner
from .lease import check_lease, guard
from .login import log_in
from .properties import DESTINATION, DESTINATION_PATH, LOCAL, SOURCE, Duration, Keywords, Secret, decode, reach, schema, several
from .process import serve
from .sink import (
    MAX_RECEIPT_BYTES,
    Arrival,
    ConnectionChecker,
    Message,
    MessagePart,
    Prober,
    Publication,
    Sink,
    StagingSink,
)
from .source import (
    Backlog,
    BacklogCounter,
    Content,
    Deliver,
    Delivery,
    Item,
    Omission,
    Omitter,
    Part,
    PolledSource,
    PushedSource,
    Queue,
    Recaller,
    SizeKind,
    Verdict,
    body,
)
from .step_format import Format
from .step_input import StepInput
from .step_output import MAX_STEP_PROPERTY_BYTES, StepOutput
from .steps import Step, StepEnv, StepFileValidator, StepType, StepWarner, step

__all__ = [
    "DESTINATION", "DESTINATION_PATH", "Dropped", "Throttled", "ConnectionChecker", "Unanswered", "Interrupted", "is_unanswered",
    "Adapter", "AdapterError", "Arrival", "Busy", "Content", "Deliver", "Delivery", "Disconnected", "Duration",
    "Env", "Examination", "Examiner", "GivenOnce", "Gone", "Item", "Keywords", "Message", "MessagePart", "Omission",
    "Omitter", "Part", "Permanent", "PolledSource", "Prober", "PropertyError", "PropertyErrors", "PushedSource",
    "Recaller", "LOCAL", "SOURCE", "Secret", "Sink", "SizeKind", "Verdict", "body", "check_lease", "decode", "guard", "polled",
    "pushed", "reach", "schema", "sends", "serve", "several", "MAX_RECEIPT_BYTES", "Publication", "StagingSink",
    "MAX_STEP_PROPERTY_BYTES", "Step", "StepEnv", "StepError", "StepFileValidator", "StepInput", "StepOutput",
    "StepType", "StepWarner", "Truncated", "step", "Format", "Queue", "pulled", "LoginRefused", "log_in",
    "Backlog", "BacklogCounter",
]  # fmt: skip
