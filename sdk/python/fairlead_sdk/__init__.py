"""What the author of a Fairlead adapter in Python imports.

An adapter is a kind of endpoint (FTP, a queue, ...), delivered as one executable,
fairlead-adapter-NAME, whose main is one call of serve. It can receive, send, or both:

- a PolledSource lists what is there, opens items and settles them;
- a PushedSource is handed a deliver function and calls it;
- a Sink sends messages; it is a Prober if it can tell what has arrived, and a StagingSink if it can
  store a message invisibly and publish it later.

An endpoint's properties are an annotated dataclass, see the module properties. Scheduling,
concurrency, back-off, waiting until a growing file is stable, spooling of large content, the lease
and the orderly stop are done here. A method of an adapter that raises leaves the other endpoints
alone; which exceptions say what stands in the module errors.
"""

from .adapter import Adapter, Env, polled, pushed, sends
from .errors import AdapterError, Busy, Disconnected, GivenOnce, Gone, Permanent, PropertyError, PropertyErrors
from .examine import Examination, Examiner
from .lease import check_lease, guard
from .properties import DESTINATION, DESTINATION_PATH, SOURCE, Duration, Keywords, Secret, decode, reach, schema, several
from .process import serve
from .sink import MAX_RECEIPT_BYTES, Arrival, Message, MessagePart, Prober, Publication, Sink, StagingSink
from .source import (
    Content,
    Deliver,
    Delivery,
    Item,
    Omission,
    Omitter,
    Part,
    PolledSource,
    PushedSource,
    Recaller,
    SizeKind,
    Verdict,
    body,
)

__all__ = [
    "DESTINATION", "DESTINATION_PATH",
    "Adapter", "AdapterError", "Arrival", "Busy", "Content", "Deliver", "Delivery", "Disconnected", "Duration",
    "Env", "Examination", "Examiner", "GivenOnce", "Gone", "Item", "Keywords", "Message", "MessagePart", "Omission",
    "Omitter", "Part", "Permanent", "PolledSource", "Prober", "PropertyError", "PropertyErrors", "PushedSource",
    "Recaller", "SOURCE", "Secret", "Sink", "SizeKind", "Verdict", "body", "check_lease", "decode", "guard", "polled",
    "pushed", "reach", "schema", "sends", "serve", "several", "MAX_RECEIPT_BYTES", "Publication", "StagingSink",
]  # fmt: skip
