from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

ARRIVAL_ABSENT: Arrival
ARRIVAL_ARRIVED: Arrival
ARRIVAL_REPEATABLE: Arrival
ARRIVAL_UNKNOWN: Arrival
ARRIVAL_UNSPECIFIED: Arrival
DESCRIPTOR: _descriptor.FileDescriptor
VERDICT_DELIVERED: Verdict
VERDICT_FORMER_KEY: Verdict
VERDICT_REJECTED: Verdict
VERDICT_RETRY: Verdict
VERDICT_SUSPENDED: Verdict
VERDICT_UNSPECIFIED: Verdict

class Abort(_message.Message):
    __slots__ = ["call", "port", "receipt"]
    CALL_FIELD_NUMBER: _ClassVar[int]
    PORT_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    call: int
    port: str
    receipt: str
    def __init__(self, call: _Optional[int] = ..., port: _Optional[str] = ..., receipt: _Optional[str] = ...) -> None: ...

class Acknowledged(_message.Message):
    __slots__ = ["location", "message_id", "receipt"]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    location: str
    message_id: str
    receipt: str
    def __init__(self, location: _Optional[str] = ..., message_id: _Optional[str] = ..., receipt: _Optional[str] = ...) -> None: ...

class Answer(_message.Message):
    __slots__ = ["fingerprint", "message_id", "partial", "response", "serial"]
    FINGERPRINT_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_ID_FIELD_NUMBER: _ClassVar[int]
    PARTIAL_FIELD_NUMBER: _ClassVar[int]
    RESPONSE_FIELD_NUMBER: _ClassVar[int]
    SERIAL_FIELD_NUMBER: _ClassVar[int]
    fingerprint: int
    message_id: str
    partial: bool
    response: Response
    serial: int
    def __init__(self, message_id: _Optional[str] = ..., fingerprint: _Optional[int] = ..., response: _Optional[_Union[Response, _Mapping]] = ..., serial: _Optional[int] = ..., partial: bool = ...) -> None: ...

class Backlog(_message.Message):
    __slots__ = ["consumed", "count", "location", "only_unfetched"]
    CONSUMED_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    ONLY_UNFETCHED_FIELD_NUMBER: _ClassVar[int]
    consumed: int
    count: int
    location: str
    only_unfetched: bool
    def __init__(self, location: _Optional[str] = ..., count: _Optional[int] = ..., only_unfetched: bool = ..., consumed: _Optional[int] = ...) -> None: ...

class CheckRequest(_message.Message):
    __slots__ = ["properties", "receive"]
    PROPERTIES_FIELD_NUMBER: _ClassVar[int]
    RECEIVE_FIELD_NUMBER: _ClassVar[int]
    properties: bytes
    receive: bool
    def __init__(self, receive: bool = ..., properties: _Optional[bytes] = ...) -> None: ...

class CheckResponse(_message.Message):
    __slots__ = ["problems", "unnamed_records"]
    class Problem(_message.Message):
        __slots__ = ["problem", "property"]
        PROBLEM_FIELD_NUMBER: _ClassVar[int]
        PROPERTY_FIELD_NUMBER: _ClassVar[int]
        problem: str
        property: str
        def __init__(self, property: _Optional[str] = ..., problem: _Optional[str] = ...) -> None: ...
    PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    UNNAMED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    problems: _containers.RepeatedCompositeFieldContainer[CheckResponse.Problem]
    unnamed_records: str
    def __init__(self, problems: _Optional[_Iterable[_Union[CheckResponse.Problem, _Mapping]]] = ..., unnamed_records: _Optional[str] = ...) -> None: ...

class Checkpoint(_message.Message):
    __slots__ = ["data", "id", "location", "position", "save"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    SAVE_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    id: int
    location: str
    position: str
    save: bool
    def __init__(self, location: _Optional[str] = ..., id: _Optional[int] = ..., save: bool = ..., data: _Optional[bytes] = ..., position: _Optional[str] = ...) -> None: ...

class Checkpointed(_message.Message):
    __slots__ = ["data", "error", "id", "location", "upgraded"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    UPGRADED_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    error: Error
    id: int
    location: str
    upgraded: bool
    def __init__(self, location: _Optional[str] = ..., id: _Optional[int] = ..., data: _Optional[bytes] = ..., error: _Optional[_Union[Error, _Mapping]] = ..., upgraded: bool = ...) -> None: ...

class Close(_message.Message):
    __slots__ = ["endpoint", "receive"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    RECEIVE_FIELD_NUMBER: _ClassVar[int]
    endpoint: str
    receive: bool
    def __init__(self, endpoint: _Optional[str] = ..., receive: bool = ...) -> None: ...

class CloseStepRequest(_message.Message):
    __slots__ = ["id"]
    ID_FIELD_NUMBER: _ClassVar[int]
    id: str
    def __init__(self, id: _Optional[str] = ...) -> None: ...

class CloseStepResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Closed(_message.Message):
    __slots__ = ["endpoint", "receive"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    RECEIVE_FIELD_NUMBER: _ClassVar[int]
    endpoint: str
    receive: bool
    def __init__(self, endpoint: _Optional[str] = ..., receive: bool = ...) -> None: ...

class Configure(_message.Message):
    __slots__ = ["cluster", "debug", "endpoints", "epoch", "host", "listeners", "node", "records", "truncated_listings", "unstable_keys"]
    CLUSTER_FIELD_NUMBER: _ClassVar[int]
    DEBUG_FIELD_NUMBER: _ClassVar[int]
    ENDPOINTS_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    HOST_FIELD_NUMBER: _ClassVar[int]
    LISTENERS_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    TRUNCATED_LISTINGS_FIELD_NUMBER: _ClassVar[int]
    UNSTABLE_KEYS_FIELD_NUMBER: _ClassVar[int]
    cluster: str
    debug: bool
    endpoints: _containers.RepeatedCompositeFieldContainer[Endpoint]
    epoch: int
    host: str
    listeners: Listeners
    node: str
    records: bool
    truncated_listings: bool
    unstable_keys: bool
    def __init__(self, host: _Optional[str] = ..., node: _Optional[str] = ..., endpoints: _Optional[_Iterable[_Union[Endpoint, _Mapping]]] = ..., cluster: _Optional[str] = ..., epoch: _Optional[int] = ..., truncated_listings: bool = ..., listeners: _Optional[_Union[Listeners, _Mapping]] = ..., debug: bool = ..., unstable_keys: bool = ..., records: bool = ...) -> None: ...

class Content(_message.Message):
    __slots__ = ["context", "digest", "dropped", "gone", "key", "location", "parts", "unversioned"]
    class ContextEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    DROPPED_FIELD_NUMBER: _ClassVar[int]
    GONE_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    PARTS_FIELD_NUMBER: _ClassVar[int]
    UNVERSIONED_FIELD_NUMBER: _ClassVar[int]
    context: _containers.ScalarMap[str, str]
    digest: int
    dropped: _containers.RepeatedCompositeFieldContainer[Dropped]
    gone: bool
    key: str
    location: str
    parts: _containers.RepeatedCompositeFieldContainer[Part]
    unversioned: bool
    def __init__(self, location: _Optional[str] = ..., key: _Optional[str] = ..., context: _Optional[_Mapping[str, str]] = ..., parts: _Optional[_Iterable[_Union[Part, _Mapping]]] = ..., gone: bool = ..., dropped: _Optional[_Iterable[_Union[Dropped, _Mapping]]] = ..., digest: _Optional[int] = ..., unversioned: bool = ...) -> None: ...

class DescribeRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Description(_message.Message):
    __slots__ = ["name", "receive", "send", "steps", "summary", "version"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    RECEIVE_FIELD_NUMBER: _ClassVar[int]
    SEND_FIELD_NUMBER: _ClassVar[int]
    STEPS_FIELD_NUMBER: _ClassVar[int]
    SUMMARY_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    name: str
    receive: Side
    send: Side
    steps: _containers.RepeatedCompositeFieldContainer[StepDescription]
    summary: str
    version: str
    def __init__(self, name: _Optional[str] = ..., version: _Optional[str] = ..., summary: _Optional[str] = ..., receive: _Optional[_Union[Side, _Mapping]] = ..., send: _Optional[_Union[Side, _Mapping]] = ..., steps: _Optional[_Iterable[_Union[StepDescription, _Mapping]]] = ...) -> None: ...

class Drain(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Drained(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Dropped(_message.Message):
    __slots__ = ["name", "reason"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    name: str
    reason: str
    def __init__(self, name: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class Endpoint(_message.Message):
    __slots__ = ["confined_paths", "former_names", "granted_directories", "holds_claims", "max_in_flight", "multi_node", "name", "offer_inline_max", "ordered", "paused", "poll_every_ms", "properties", "receive"]
    CONFINED_PATHS_FIELD_NUMBER: _ClassVar[int]
    FORMER_NAMES_FIELD_NUMBER: _ClassVar[int]
    GRANTED_DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    HOLDS_CLAIMS_FIELD_NUMBER: _ClassVar[int]
    MAX_IN_FLIGHT_FIELD_NUMBER: _ClassVar[int]
    MULTI_NODE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OFFER_INLINE_MAX_FIELD_NUMBER: _ClassVar[int]
    ORDERED_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    POLL_EVERY_MS_FIELD_NUMBER: _ClassVar[int]
    PROPERTIES_FIELD_NUMBER: _ClassVar[int]
    RECEIVE_FIELD_NUMBER: _ClassVar[int]
    confined_paths: _containers.RepeatedScalarFieldContainer[str]
    former_names: _containers.RepeatedScalarFieldContainer[str]
    granted_directories: _containers.RepeatedScalarFieldContainer[str]
    holds_claims: bool
    max_in_flight: int
    multi_node: bool
    name: str
    offer_inline_max: int
    ordered: bool
    paused: bool
    poll_every_ms: int
    properties: bytes
    receive: bool
    def __init__(self, name: _Optional[str] = ..., receive: bool = ..., properties: _Optional[bytes] = ..., poll_every_ms: _Optional[int] = ..., max_in_flight: _Optional[int] = ..., offer_inline_max: _Optional[int] = ..., paused: bool = ..., ordered: bool = ..., former_names: _Optional[_Iterable[str]] = ..., granted_directories: _Optional[_Iterable[str]] = ..., confined_paths: _Optional[_Iterable[str]] = ..., holds_claims: bool = ..., multi_node: bool = ...) -> None: ...

class EndpointState(_message.Message):
    __slots__ = ["endpoint", "error", "receive", "state"]
    class State(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    BACKING_OFF: EndpointState.State
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    IDLE: EndpointState.State
    POLLING: EndpointState.State
    RECEIVE_FIELD_NUMBER: _ClassVar[int]
    REJECTED: EndpointState.State
    STATE_FIELD_NUMBER: _ClassVar[int]
    STATE_UNSPECIFIED: EndpointState.State
    STOPPED: EndpointState.State
    endpoint: str
    error: Error
    receive: bool
    state: EndpointState.State
    def __init__(self, endpoint: _Optional[str] = ..., receive: bool = ..., state: _Optional[_Union[EndpointState.State, str]] = ..., error: _Optional[_Union[Error, _Mapping]] = ...) -> None: ...

class Error(_message.Message):
    __slots__ = ["check", "code", "interrupted", "kind", "largest", "not_sent", "refused", "text", "throttled", "unanswered", "unreached"]
    class Check(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    BUSY: Error.Kind
    CHECK_FAILED: Error.Check
    CHECK_FIELD_NUMBER: _ClassVar[int]
    CHECK_NONE: Error.Check
    CHECK_PASSED: Error.Check
    CODE_FIELD_NUMBER: _ClassVar[int]
    DISCONNECTED: Error.Kind
    GONE: Error.Kind
    INTERRUPTED_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    LARGEST_FIELD_NUMBER: _ClassVar[int]
    NOT_SENT_FIELD_NUMBER: _ClassVar[int]
    PERMANENT: Error.Kind
    REFUSED_FIELD_NUMBER: _ClassVar[int]
    RETRYABLE: Error.Kind
    TEXT_FIELD_NUMBER: _ClassVar[int]
    THROTTLED_FIELD_NUMBER: _ClassVar[int]
    UNANSWERED_FIELD_NUMBER: _ClassVar[int]
    UNREACHED_FIELD_NUMBER: _ClassVar[int]
    check: Error.Check
    code: str
    interrupted: bool
    kind: Error.Kind
    largest: int
    not_sent: bool
    refused: bool
    text: str
    throttled: bool
    unanswered: bool
    unreached: bool
    def __init__(self, kind: _Optional[_Union[Error.Kind, str]] = ..., text: _Optional[str] = ..., largest: _Optional[int] = ..., unreached: bool = ..., check: _Optional[_Union[Error.Check, str]] = ..., unanswered: bool = ..., throttled: bool = ..., not_sent: bool = ..., interrupted: bool = ..., code: _Optional[str] = ..., refused: bool = ...) -> None: ...

class Examination(_message.Message):
    __slots__ = ["count", "items", "rejected", "steps", "warnings"]
    class Item(_message.Message):
        __slots__ = ["modified_ms", "name", "size"]
        MODIFIED_MS_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        SIZE_FIELD_NUMBER: _ClassVar[int]
        modified_ms: int
        name: str
        size: int
        def __init__(self, name: _Optional[str] = ..., size: _Optional[int] = ..., modified_ms: _Optional[int] = ...) -> None: ...
    class Rejected(_message.Message):
        __slots__ = ["count", "names", "reason"]
        COUNT_FIELD_NUMBER: _ClassVar[int]
        NAMES_FIELD_NUMBER: _ClassVar[int]
        REASON_FIELD_NUMBER: _ClassVar[int]
        count: int
        names: _containers.RepeatedScalarFieldContainer[str]
        reason: str
        def __init__(self, reason: _Optional[str] = ..., count: _Optional[int] = ..., names: _Optional[_Iterable[str]] = ...) -> None: ...
    class Step(_message.Message):
        __slots__ = ["detail", "name", "problem"]
        DETAIL_FIELD_NUMBER: _ClassVar[int]
        NAME_FIELD_NUMBER: _ClassVar[int]
        PROBLEM_FIELD_NUMBER: _ClassVar[int]
        detail: str
        name: str
        problem: str
        def __init__(self, name: _Optional[str] = ..., detail: _Optional[str] = ..., problem: _Optional[str] = ...) -> None: ...
    COUNT_FIELD_NUMBER: _ClassVar[int]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    REJECTED_FIELD_NUMBER: _ClassVar[int]
    STEPS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    count: int
    items: _containers.RepeatedCompositeFieldContainer[Examination.Item]
    rejected: _containers.RepeatedCompositeFieldContainer[Examination.Rejected]
    steps: _containers.RepeatedCompositeFieldContainer[Examination.Step]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, steps: _Optional[_Iterable[_Union[Examination.Step, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ..., count: _Optional[int] = ..., items: _Optional[_Iterable[_Union[Examination.Item, _Mapping]]] = ..., rejected: _Optional[_Iterable[_Union[Examination.Rejected, _Mapping]]] = ...) -> None: ...

class ExamineRequest(_message.Message):
    __slots__ = ["endpoint", "most", "write_test"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    MOST_FIELD_NUMBER: _ClassVar[int]
    WRITE_TEST_FIELD_NUMBER: _ClassVar[int]
    endpoint: Endpoint
    most: int
    write_test: bool
    def __init__(self, endpoint: _Optional[_Union[Endpoint, _Mapping]] = ..., most: _Optional[int] = ..., write_test: bool = ...) -> None: ...

class FinishRequests(_message.Message):
    __slots__ = ["keeps_offers", "location", "reopens", "timeout_ms"]
    KEEPS_OFFERS_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    REOPENS_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    keeps_offers: bool
    location: str
    reopens: bool
    timeout_ms: int
    def __init__(self, location: _Optional[str] = ..., reopens: bool = ..., timeout_ms: _Optional[int] = ..., keeps_offers: bool = ...) -> None: ...

class Format(_message.Message):
    __slots__ = ["assumed", "columns", "delimiter", "encoding", "header", "quoting", "skip_lines", "type"]
    ASSUMED_FIELD_NUMBER: _ClassVar[int]
    COLUMNS_FIELD_NUMBER: _ClassVar[int]
    DELIMITER_FIELD_NUMBER: _ClassVar[int]
    ENCODING_FIELD_NUMBER: _ClassVar[int]
    HEADER_FIELD_NUMBER: _ClassVar[int]
    QUOTING_FIELD_NUMBER: _ClassVar[int]
    SKIP_LINES_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    assumed: bool
    columns: _containers.RepeatedScalarFieldContainer[str]
    delimiter: str
    encoding: str
    header: bool
    quoting: str
    skip_lines: int
    type: str
    def __init__(self, type: _Optional[str] = ..., encoding: _Optional[str] = ..., assumed: bool = ..., delimiter: _Optional[str] = ..., quoting: _Optional[str] = ..., skip_lines: _Optional[int] = ..., header: bool = ..., columns: _Optional[_Iterable[str]] = ...) -> None: ...

class FromAdapter(_message.Message):
    __slots__ = ["acknowledged", "backlog", "checkpoint", "closed", "content", "drained", "endpoint_state", "left_out", "listing", "offer", "opened", "pong", "position_set", "probed", "read_failed", "reading", "ready", "recalled", "refused", "requests_finished", "resolved", "sender_left", "sent", "settled", "source_full"]
    ACKNOWLEDGED_FIELD_NUMBER: _ClassVar[int]
    BACKLOG_FIELD_NUMBER: _ClassVar[int]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    CLOSED_FIELD_NUMBER: _ClassVar[int]
    CONTENT_FIELD_NUMBER: _ClassVar[int]
    DRAINED_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_STATE_FIELD_NUMBER: _ClassVar[int]
    LEFT_OUT_FIELD_NUMBER: _ClassVar[int]
    LISTING_FIELD_NUMBER: _ClassVar[int]
    OFFER_FIELD_NUMBER: _ClassVar[int]
    OPENED_FIELD_NUMBER: _ClassVar[int]
    PONG_FIELD_NUMBER: _ClassVar[int]
    POSITION_SET_FIELD_NUMBER: _ClassVar[int]
    PROBED_FIELD_NUMBER: _ClassVar[int]
    READING_FIELD_NUMBER: _ClassVar[int]
    READY_FIELD_NUMBER: _ClassVar[int]
    READ_FAILED_FIELD_NUMBER: _ClassVar[int]
    RECALLED_FIELD_NUMBER: _ClassVar[int]
    REFUSED_FIELD_NUMBER: _ClassVar[int]
    REQUESTS_FINISHED_FIELD_NUMBER: _ClassVar[int]
    RESOLVED_FIELD_NUMBER: _ClassVar[int]
    SENDER_LEFT_FIELD_NUMBER: _ClassVar[int]
    SENT_FIELD_NUMBER: _ClassVar[int]
    SETTLED_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FULL_FIELD_NUMBER: _ClassVar[int]
    acknowledged: Acknowledged
    backlog: Backlog
    checkpoint: Checkpoint
    closed: Closed
    content: Content
    drained: Drained
    endpoint_state: EndpointState
    left_out: LeftOut
    listing: Listing
    offer: Offer
    opened: Opened
    pong: Pong
    position_set: PositionSet
    probed: Probed
    read_failed: ReadFailed
    reading: Reading
    ready: Ready
    recalled: Recalled
    refused: Refused
    requests_finished: RequestsFinished
    resolved: Resolved
    sender_left: SenderLeft
    sent: Sent
    settled: Settled
    source_full: SourceFull
    def __init__(self, ready: _Optional[_Union[Ready, _Mapping]] = ..., listing: _Optional[_Union[Listing, _Mapping]] = ..., offer: _Optional[_Union[Offer, _Mapping]] = ..., content: _Optional[_Union[Content, _Mapping]] = ..., read_failed: _Optional[_Union[ReadFailed, _Mapping]] = ..., settled: _Optional[_Union[Settled, _Mapping]] = ..., sent: _Optional[_Union[Sent, _Mapping]] = ..., probed: _Optional[_Union[Probed, _Mapping]] = ..., endpoint_state: _Optional[_Union[EndpointState, _Mapping]] = ..., drained: _Optional[_Union[Drained, _Mapping]] = ..., pong: _Optional[_Union[Pong, _Mapping]] = ..., recalled: _Optional[_Union[Recalled, _Mapping]] = ..., reading: _Optional[_Union[Reading, _Mapping]] = ..., left_out: _Optional[_Union[LeftOut, _Mapping]] = ..., resolved: _Optional[_Union[Resolved, _Mapping]] = ..., opened: _Optional[_Union[Opened, _Mapping]] = ..., closed: _Optional[_Union[Closed, _Mapping]] = ..., checkpoint: _Optional[_Union[Checkpoint, _Mapping]] = ..., position_set: _Optional[_Union[PositionSet, _Mapping]] = ..., source_full: _Optional[_Union[SourceFull, _Mapping]] = ..., sender_left: _Optional[_Union[SenderLeft, _Mapping]] = ..., backlog: _Optional[_Union[Backlog, _Mapping]] = ..., requests_finished: _Optional[_Union[RequestsFinished, _Mapping]] = ..., acknowledged: _Optional[_Union[Acknowledged, _Mapping]] = ..., refused: _Optional[_Union[Refused, _Mapping]] = ...) -> None: ...

class FromAdapterFrame(_message.Message):
    __slots__ = ["messages"]
    MESSAGES_FIELD_NUMBER: _ClassVar[int]
    messages: _containers.RepeatedCompositeFieldContainer[FromAdapter]
    def __init__(self, messages: _Optional[_Iterable[_Union[FromAdapter, _Mapping]]] = ...) -> None: ...

class Growth(_message.Message):
    __slots__ = ["available", "broken", "call", "sha256"]
    AVAILABLE_FIELD_NUMBER: _ClassVar[int]
    BROKEN_FIELD_NUMBER: _ClassVar[int]
    CALL_FIELD_NUMBER: _ClassVar[int]
    SHA256_FIELD_NUMBER: _ClassVar[int]
    available: int
    broken: str
    call: int
    sha256: bytes
    def __init__(self, call: _Optional[int] = ..., available: _Optional[int] = ..., sha256: _Optional[bytes] = ..., broken: _Optional[str] = ...) -> None: ...

class Item(_message.Message):
    __slots__ = ["arrived_ns", "context", "exact_size", "kept", "key", "mutable", "record", "recurring", "request", "restored", "rewound_ms", "size", "stable_id", "unopened"]
    class ContextEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ARRIVED_NS_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    EXACT_SIZE_FIELD_NUMBER: _ClassVar[int]
    KEPT_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    MUTABLE_FIELD_NUMBER: _ClassVar[int]
    RECORD_FIELD_NUMBER: _ClassVar[int]
    RECURRING_FIELD_NUMBER: _ClassVar[int]
    REQUEST_FIELD_NUMBER: _ClassVar[int]
    RESTORED_FIELD_NUMBER: _ClassVar[int]
    REWOUND_MS_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    STABLE_ID_FIELD_NUMBER: _ClassVar[int]
    UNOPENED_FIELD_NUMBER: _ClassVar[int]
    arrived_ns: int
    context: _containers.ScalarMap[str, str]
    exact_size: bool
    kept: bool
    key: str
    mutable: bool
    record: str
    recurring: bool
    request: Request
    restored: bool
    rewound_ms: int
    size: int
    stable_id: bool
    unopened: bool
    def __init__(self, key: _Optional[str] = ..., context: _Optional[_Mapping[str, str]] = ..., size: _Optional[int] = ..., kept: bool = ..., unopened: bool = ..., recurring: bool = ..., request: _Optional[_Union[Request, _Mapping]] = ..., mutable: bool = ..., record: _Optional[str] = ..., arrived_ns: _Optional[int] = ..., stable_id: bool = ..., restored: bool = ..., rewound_ms: _Optional[int] = ..., exact_size: bool = ...) -> None: ...

class Lease(_message.Message):
    __slots__ = ["deadline_ns", "masking_names"]
    DEADLINE_NS_FIELD_NUMBER: _ClassVar[int]
    MASKING_NAMES_FIELD_NUMBER: _ClassVar[int]
    deadline_ns: int
    masking_names: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, deadline_ns: _Optional[int] = ..., masking_names: _Optional[_Iterable[str]] = ...) -> None: ...

class LeftOut(_message.Message):
    __slots__ = ["first", "groups", "location"]
    class Group(_message.Message):
        __slots__ = ["all_names", "code", "count", "names", "reason", "since_ms", "unwanted"]
        ALL_NAMES_FIELD_NUMBER: _ClassVar[int]
        CODE_FIELD_NUMBER: _ClassVar[int]
        COUNT_FIELD_NUMBER: _ClassVar[int]
        NAMES_FIELD_NUMBER: _ClassVar[int]
        REASON_FIELD_NUMBER: _ClassVar[int]
        SINCE_MS_FIELD_NUMBER: _ClassVar[int]
        UNWANTED_FIELD_NUMBER: _ClassVar[int]
        all_names: _containers.RepeatedScalarFieldContainer[str]
        code: str
        count: int
        names: _containers.RepeatedScalarFieldContainer[str]
        reason: str
        since_ms: int
        unwanted: bool
        def __init__(self, reason: _Optional[str] = ..., count: _Optional[int] = ..., names: _Optional[_Iterable[str]] = ..., since_ms: _Optional[int] = ..., unwanted: bool = ..., code: _Optional[str] = ..., all_names: _Optional[_Iterable[str]] = ...) -> None: ...
    FIRST_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    first: bool
    groups: _containers.RepeatedCompositeFieldContainer[LeftOut.Group]
    location: str
    def __init__(self, location: _Optional[str] = ..., groups: _Optional[_Iterable[_Union[LeftOut.Group, _Mapping]]] = ..., first: bool = ...) -> None: ...

class Listener(_message.Message):
    __slots__ = ["listen", "path"]
    LISTEN_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    listen: str
    path: str
    def __init__(self, listen: _Optional[str] = ..., path: _Optional[str] = ...) -> None: ...

class Listeners(_message.Message):
    __slots__ = ["deployed"]
    DEPLOYED_FIELD_NUMBER: _ClassVar[int]
    deployed: _containers.RepeatedCompositeFieldContainer[Listener]
    def __init__(self, deployed: _Optional[_Iterable[_Union[Listener, _Mapping]]] = ...) -> None: ...

class Listing(_message.Message):
    __slots__ = ["confirming", "final", "held_back", "items", "location", "more", "truncated", "unstable_keys"]
    CONFIRMING_FIELD_NUMBER: _ClassVar[int]
    FINAL_FIELD_NUMBER: _ClassVar[int]
    HELD_BACK_FIELD_NUMBER: _ClassVar[int]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    TRUNCATED_FIELD_NUMBER: _ClassVar[int]
    UNSTABLE_KEYS_FIELD_NUMBER: _ClassVar[int]
    confirming: bool
    final: bool
    held_back: _containers.RepeatedCompositeFieldContainer[Item]
    items: _containers.RepeatedCompositeFieldContainer[Item]
    location: str
    more: bool
    truncated: bool
    unstable_keys: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, location: _Optional[str] = ..., items: _Optional[_Iterable[_Union[Item, _Mapping]]] = ..., final: bool = ..., held_back: _Optional[_Iterable[_Union[Item, _Mapping]]] = ..., truncated: bool = ..., unstable_keys: _Optional[_Iterable[str]] = ..., more: bool = ..., confirming: bool = ...) -> None: ...

class Mark(_message.Message):
    __slots__ = ["action", "call", "marker", "port", "receipt"]
    class Action(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ACTION_FIELD_NUMBER: _ClassVar[int]
    CALL_FIELD_NUMBER: _ClassVar[int]
    CHECK: Mark.Action
    CREATE: Mark.Action
    MARKER_FIELD_NUMBER: _ClassVar[int]
    PORT_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REMOVE: Mark.Action
    action: Mark.Action
    call: int
    marker: str
    port: str
    receipt: str
    def __init__(self, call: _Optional[int] = ..., port: _Optional[str] = ..., action: _Optional[_Union[Mark.Action, str]] = ..., marker: _Optional[str] = ..., receipt: _Optional[str] = ...) -> None: ...

class Message(_message.Message):
    __slots__ = ["attempted", "context", "delivery_id", "id", "lookup", "parts", "redelivered", "refusals", "staging"]
    class ContextEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ATTEMPTED_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    DELIVERY_ID_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LOOKUP_FIELD_NUMBER: _ClassVar[int]
    PARTS_FIELD_NUMBER: _ClassVar[int]
    REDELIVERED_FIELD_NUMBER: _ClassVar[int]
    REFUSALS_FIELD_NUMBER: _ClassVar[int]
    STAGING_FIELD_NUMBER: _ClassVar[int]
    attempted: bool
    context: _containers.ScalarMap[str, str]
    delivery_id: str
    id: str
    lookup: bool
    parts: _containers.RepeatedCompositeFieldContainer[Part]
    redelivered: bool
    refusals: int
    staging: Staging
    def __init__(self, id: _Optional[str] = ..., context: _Optional[_Mapping[str, str]] = ..., parts: _Optional[_Iterable[_Union[Part, _Mapping]]] = ..., redelivered: bool = ..., attempted: bool = ..., delivery_id: _Optional[str] = ..., staging: _Optional[_Union[Staging, _Mapping]] = ..., lookup: bool = ..., refusals: _Optional[int] = ...) -> None: ...

class Metric(_message.Message):
    __slots__ = ["counter", "endpoint", "name", "receive", "value"]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    RECEIVE_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    counter: bool
    endpoint: str
    name: str
    receive: bool
    value: float
    def __init__(self, endpoint: _Optional[str] = ..., receive: bool = ..., name: _Optional[str] = ..., counter: bool = ..., value: _Optional[float] = ...) -> None: ...

class Offer(_message.Message):
    __slots__ = ["content", "former_key", "fresh", "item", "location", "timeout_ms", "widens", "widens_with_limit"]
    CONTENT_FIELD_NUMBER: _ClassVar[int]
    FORMER_KEY_FIELD_NUMBER: _ClassVar[int]
    FRESH_FIELD_NUMBER: _ClassVar[int]
    ITEM_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    WIDENS_FIELD_NUMBER: _ClassVar[int]
    WIDENS_WITH_LIMIT_FIELD_NUMBER: _ClassVar[int]
    content: Content
    former_key: str
    fresh: bool
    item: Item
    location: str
    timeout_ms: int
    widens: bool
    widens_with_limit: bool
    def __init__(self, location: _Optional[str] = ..., item: _Optional[_Union[Item, _Mapping]] = ..., content: _Optional[_Union[Content, _Mapping]] = ..., former_key: _Optional[str] = ..., fresh: bool = ..., timeout_ms: _Optional[int] = ..., widens: bool = ..., widens_with_limit: bool = ...) -> None: ...

class Open(_message.Message):
    __slots__ = ["endpoint"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    endpoint: Endpoint
    def __init__(self, endpoint: _Optional[_Union[Endpoint, _Mapping]] = ...) -> None: ...

class Opened(_message.Message):
    __slots__ = ["endpoint", "ready", "receive"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    READY_FIELD_NUMBER: _ClassVar[int]
    RECEIVE_FIELD_NUMBER: _ClassVar[int]
    endpoint: str
    ready: Ready
    receive: bool
    def __init__(self, endpoint: _Optional[str] = ..., receive: bool = ..., ready: _Optional[_Union[Ready, _Mapping]] = ...) -> None: ...

class Part(_message.Message):
    __slots__ = ["content_type", "format", "growing", "inline", "name", "sha256", "size", "spooled"]
    CONTENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    GROWING_FIELD_NUMBER: _ClassVar[int]
    INLINE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SHA256_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    SPOOLED_FIELD_NUMBER: _ClassVar[int]
    content_type: str
    format: Format
    growing: bool
    inline: bytes
    name: str
    sha256: bytes
    size: int
    spooled: str
    def __init__(self, name: _Optional[str] = ..., content_type: _Optional[str] = ..., size: _Optional[int] = ..., sha256: _Optional[bytes] = ..., inline: _Optional[bytes] = ..., spooled: _Optional[str] = ..., growing: bool = ..., format: _Optional[_Union[Format, _Mapping]] = ...) -> None: ...

class Pause(_message.Message):
    __slots__ = ["location", "paused"]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    location: str
    paused: bool
    def __init__(self, location: _Optional[str] = ..., paused: bool = ...) -> None: ...

class Ping(_message.Message):
    __slots__ = ["number"]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    number: int
    def __init__(self, number: _Optional[int] = ...) -> None: ...

class Poll(_message.Message):
    __slots__ = ["confirm", "location"]
    CONFIRM_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    confirm: bool
    location: str
    def __init__(self, location: _Optional[str] = ..., confirm: bool = ...) -> None: ...

class Pong(_message.Message):
    __slots__ = ["metrics", "number"]
    METRICS_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    metrics: _containers.RepeatedCompositeFieldContainer[Metric]
    number: int
    def __init__(self, number: _Optional[int] = ..., metrics: _Optional[_Iterable[_Union[Metric, _Mapping]]] = ...) -> None: ...

class PositionSet(_message.Message):
    __slots__ = ["error", "id", "location"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    error: Error
    id: int
    location: str
    def __init__(self, location: _Optional[str] = ..., id: _Optional[int] = ..., error: _Optional[_Union[Error, _Mapping]] = ...) -> None: ...

class Probe(_message.Message):
    __slots__ = ["call", "connection_only", "message", "port"]
    CALL_FIELD_NUMBER: _ClassVar[int]
    CONNECTION_ONLY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PORT_FIELD_NUMBER: _ClassVar[int]
    call: int
    connection_only: bool
    message: Message
    port: str
    def __init__(self, call: _Optional[int] = ..., port: _Optional[str] = ..., message: _Optional[_Union[Message, _Mapping]] = ..., connection_only: bool = ...) -> None: ...

class Probed(_message.Message):
    __slots__ = ["address", "answer", "arrival", "call", "error", "written"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ANSWER_FIELD_NUMBER: _ClassVar[int]
    ARRIVAL_FIELD_NUMBER: _ClassVar[int]
    CALL_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    WRITTEN_FIELD_NUMBER: _ClassVar[int]
    address: str
    answer: str
    arrival: Arrival
    call: int
    error: Error
    written: str
    def __init__(self, call: _Optional[int] = ..., arrival: _Optional[_Union[Arrival, str]] = ..., error: _Optional[_Union[Error, _Mapping]] = ..., written: _Optional[str] = ..., address: _Optional[str] = ..., answer: _Optional[str] = ...) -> None: ...

class ProcessRequest(_message.Message):
    __slots__ = ["id", "inline_max", "inputs", "max_bytes", "request", "spool_dir", "timeout_ms"]
    ID_FIELD_NUMBER: _ClassVar[int]
    INLINE_MAX_FIELD_NUMBER: _ClassVar[int]
    INPUTS_FIELD_NUMBER: _ClassVar[int]
    MAX_BYTES_FIELD_NUMBER: _ClassVar[int]
    REQUEST_FIELD_NUMBER: _ClassVar[int]
    SPOOL_DIR_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    id: str
    inline_max: int
    inputs: _containers.RepeatedCompositeFieldContainer[Message]
    max_bytes: int
    request: Part
    spool_dir: str
    timeout_ms: int
    def __init__(self, id: _Optional[str] = ..., inputs: _Optional[_Iterable[_Union[Message, _Mapping]]] = ..., spool_dir: _Optional[str] = ..., inline_max: _Optional[int] = ..., max_bytes: _Optional[int] = ..., timeout_ms: _Optional[int] = ..., request: _Optional[_Union[Part, _Mapping]] = ...) -> None: ...

class ProcessResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[StepResult]
    def __init__(self, results: _Optional[_Iterable[_Union[StepResult, _Mapping]]] = ...) -> None: ...

class Publish(_message.Message):
    __slots__ = ["call", "message", "port", "receipt", "repeated"]
    CALL_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PORT_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REPEATED_FIELD_NUMBER: _ClassVar[int]
    call: int
    message: Message
    port: str
    receipt: str
    repeated: bool
    def __init__(self, call: _Optional[int] = ..., port: _Optional[str] = ..., message: _Optional[_Union[Message, _Mapping]] = ..., receipt: _Optional[str] = ..., repeated: bool = ...) -> None: ...

class ReadFailed(_message.Message):
    __slots__ = ["error", "key", "location"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    error: Error
    key: str
    location: str
    def __init__(self, location: _Optional[str] = ..., key: _Optional[str] = ..., error: _Optional[_Union[Error, _Mapping]] = ...) -> None: ...

class Reading(_message.Message):
    __slots__ = ["available", "context", "key", "location", "part"]
    class ContextEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    AVAILABLE_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    PART_FIELD_NUMBER: _ClassVar[int]
    available: int
    context: _containers.ScalarMap[str, str]
    key: str
    location: str
    part: Part
    def __init__(self, location: _Optional[str] = ..., key: _Optional[str] = ..., context: _Optional[_Mapping[str, str]] = ..., part: _Optional[_Union[Part, _Mapping]] = ..., available: _Optional[int] = ...) -> None: ...

class Ready(_message.Message):
    __slots__ = ["ahead_stagers", "batch_stagers", "confirms", "connection_checkers", "followers", "interfaces", "reconfigurable", "rejected", "reopens", "request_finishers", "stagers"]
    AHEAD_STAGERS_FIELD_NUMBER: _ClassVar[int]
    BATCH_STAGERS_FIELD_NUMBER: _ClassVar[int]
    CONFIRMS_FIELD_NUMBER: _ClassVar[int]
    CONNECTION_CHECKERS_FIELD_NUMBER: _ClassVar[int]
    FOLLOWERS_FIELD_NUMBER: _ClassVar[int]
    INTERFACES_FIELD_NUMBER: _ClassVar[int]
    RECONFIGURABLE_FIELD_NUMBER: _ClassVar[int]
    REJECTED_FIELD_NUMBER: _ClassVar[int]
    REOPENS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_FINISHERS_FIELD_NUMBER: _ClassVar[int]
    STAGERS_FIELD_NUMBER: _ClassVar[int]
    ahead_stagers: _containers.RepeatedScalarFieldContainer[str]
    batch_stagers: _containers.RepeatedScalarFieldContainer[str]
    confirms: bool
    connection_checkers: _containers.RepeatedScalarFieldContainer[str]
    followers: _containers.RepeatedScalarFieldContainer[str]
    interfaces: _containers.RepeatedScalarFieldContainer[str]
    reconfigurable: bool
    rejected: _containers.RepeatedCompositeFieldContainer[EndpointState]
    reopens: bool
    request_finishers: _containers.RepeatedScalarFieldContainer[str]
    stagers: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, rejected: _Optional[_Iterable[_Union[EndpointState, _Mapping]]] = ..., followers: _Optional[_Iterable[str]] = ..., stagers: _Optional[_Iterable[str]] = ..., reconfigurable: bool = ..., batch_stagers: _Optional[_Iterable[str]] = ..., ahead_stagers: _Optional[_Iterable[str]] = ..., interfaces: _Optional[_Iterable[str]] = ..., connection_checkers: _Optional[_Iterable[str]] = ..., reopens: bool = ..., request_finishers: _Optional[_Iterable[str]] = ..., confirms: bool = ...) -> None: ...

class Recall(_message.Message):
    __slots__ = ["key", "location"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    key: str
    location: str
    def __init__(self, location: _Optional[str] = ..., key: _Optional[str] = ...) -> None: ...

class Recalled(_message.Message):
    __slots__ = ["error", "key", "location"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    error: Error
    key: str
    location: str
    def __init__(self, location: _Optional[str] = ..., key: _Optional[str] = ..., error: _Optional[_Union[Error, _Mapping]] = ...) -> None: ...

class RecordCounts(_message.Message):
    __slots__ = ["read", "skipped", "written"]
    READ_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_FIELD_NUMBER: _ClassVar[int]
    WRITTEN_FIELD_NUMBER: _ClassVar[int]
    read: int
    skipped: int
    written: int
    def __init__(self, read: _Optional[int] = ..., written: _Optional[int] = ..., skipped: _Optional[int] = ...) -> None: ...

class Refused(_message.Message):
    __slots__ = ["key", "location", "reason"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    key: str
    location: str
    reason: str
    def __init__(self, location: _Optional[str] = ..., key: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class Release(_message.Message):
    __slots__ = ["call", "port", "receipt"]
    CALL_FIELD_NUMBER: _ClassVar[int]
    PORT_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    call: int
    port: str
    receipt: str
    def __init__(self, call: _Optional[int] = ..., port: _Optional[str] = ..., receipt: _Optional[str] = ...) -> None: ...

class Request(_message.Message):
    __slots__ = ["ambiguous", "feed", "fingerprint", "key_only", "large_response", "remember_ms", "serial"]
    AMBIGUOUS_FIELD_NUMBER: _ClassVar[int]
    FEED_FIELD_NUMBER: _ClassVar[int]
    FINGERPRINT_FIELD_NUMBER: _ClassVar[int]
    KEY_ONLY_FIELD_NUMBER: _ClassVar[int]
    LARGE_RESPONSE_FIELD_NUMBER: _ClassVar[int]
    REMEMBER_MS_FIELD_NUMBER: _ClassVar[int]
    SERIAL_FIELD_NUMBER: _ClassVar[int]
    ambiguous: bool
    feed: str
    fingerprint: int
    key_only: bool
    large_response: bool
    remember_ms: int
    serial: int
    def __init__(self, fingerprint: _Optional[int] = ..., remember_ms: _Optional[int] = ..., serial: _Optional[int] = ..., large_response: bool = ..., feed: _Optional[str] = ..., ambiguous: bool = ..., key_only: bool = ...) -> None: ...

class RequestsFinished(_message.Message):
    __slots__ = ["location"]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    location: str
    def __init__(self, location: _Optional[str] = ...) -> None: ...

class Resolved(_message.Message):
    __slots__ = ["address", "answer", "arrival", "call", "error", "inferred", "replaced", "superseded", "written"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ANSWER_FIELD_NUMBER: _ClassVar[int]
    ARRIVAL_FIELD_NUMBER: _ClassVar[int]
    CALL_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    INFERRED_FIELD_NUMBER: _ClassVar[int]
    REPLACED_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    WRITTEN_FIELD_NUMBER: _ClassVar[int]
    address: str
    answer: str
    arrival: Arrival
    call: int
    error: Error
    inferred: bool
    replaced: str
    superseded: bool
    written: str
    def __init__(self, call: _Optional[int] = ..., arrival: _Optional[_Union[Arrival, str]] = ..., error: _Optional[_Union[Error, _Mapping]] = ..., inferred: bool = ..., replaced: _Optional[str] = ..., written: _Optional[str] = ..., address: _Optional[str] = ..., answer: _Optional[str] = ..., superseded: bool = ...) -> None: ...

class Response(_message.Message):
    __slots__ = ["body", "content_type", "context", "lost", "read_only", "spooled", "summary"]
    class ContextEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    class SummaryEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    BODY_FIELD_NUMBER: _ClassVar[int]
    CONTENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    LOST_FIELD_NUMBER: _ClassVar[int]
    READ_ONLY_FIELD_NUMBER: _ClassVar[int]
    SPOOLED_FIELD_NUMBER: _ClassVar[int]
    SUMMARY_FIELD_NUMBER: _ClassVar[int]
    body: bytes
    content_type: str
    context: _containers.ScalarMap[str, str]
    lost: str
    read_only: bool
    spooled: Part
    summary: _containers.ScalarMap[str, str]
    def __init__(self, content_type: _Optional[str] = ..., body: _Optional[bytes] = ..., context: _Optional[_Mapping[str, str]] = ..., lost: _Optional[str] = ..., spooled: _Optional[_Union[Part, _Mapping]] = ..., summary: _Optional[_Mapping[str, str]] = ..., read_only: bool = ...) -> None: ...

class Send(_message.Message):
    __slots__ = ["call", "message", "port", "response_dir", "response_max", "sender_waits", "stage", "wants_response"]
    CALL_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    PORT_FIELD_NUMBER: _ClassVar[int]
    RESPONSE_DIR_FIELD_NUMBER: _ClassVar[int]
    RESPONSE_MAX_FIELD_NUMBER: _ClassVar[int]
    SENDER_WAITS_FIELD_NUMBER: _ClassVar[int]
    STAGE_FIELD_NUMBER: _ClassVar[int]
    WANTS_RESPONSE_FIELD_NUMBER: _ClassVar[int]
    call: int
    message: Message
    port: str
    response_dir: str
    response_max: int
    sender_waits: bool
    stage: bool
    wants_response: bool
    def __init__(self, call: _Optional[int] = ..., port: _Optional[str] = ..., message: _Optional[_Union[Message, _Mapping]] = ..., stage: bool = ..., wants_response: bool = ..., sender_waits: bool = ..., response_dir: _Optional[str] = ..., response_max: _Optional[int] = ...) -> None: ...

class SenderLeft(_message.Message):
    __slots__ = ["key", "location", "serial"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    SERIAL_FIELD_NUMBER: _ClassVar[int]
    key: str
    location: str
    serial: int
    def __init__(self, location: _Optional[str] = ..., key: _Optional[str] = ..., serial: _Optional[int] = ...) -> None: ...

class Sent(_message.Message):
    __slots__ = ["address", "answer", "call", "dropped", "error", "receipt", "replaced", "response", "superseded", "written"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ANSWER_FIELD_NUMBER: _ClassVar[int]
    CALL_FIELD_NUMBER: _ClassVar[int]
    DROPPED_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    REPLACED_FIELD_NUMBER: _ClassVar[int]
    RESPONSE_FIELD_NUMBER: _ClassVar[int]
    SUPERSEDED_FIELD_NUMBER: _ClassVar[int]
    WRITTEN_FIELD_NUMBER: _ClassVar[int]
    address: str
    answer: str
    call: int
    dropped: _containers.RepeatedCompositeFieldContainer[Dropped]
    error: Error
    receipt: str
    replaced: str
    response: Response
    superseded: bool
    written: str
    def __init__(self, call: _Optional[int] = ..., error: _Optional[_Union[Error, _Mapping]] = ..., receipt: _Optional[str] = ..., replaced: _Optional[str] = ..., dropped: _Optional[_Iterable[_Union[Dropped, _Mapping]]] = ..., response: _Optional[_Union[Response, _Mapping]] = ..., written: _Optional[str] = ..., address: _Optional[str] = ..., answer: _Optional[str] = ..., superseded: bool = ...) -> None: ...

class SetPosition(_message.Message):
    __slots__ = ["id", "location", "position"]
    ID_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    id: int
    location: str
    position: str
    def __init__(self, location: _Optional[str] = ..., id: _Optional[int] = ..., position: _Optional[str] = ...) -> None: ...

class Settle(_message.Message):
    __slots__ = ["answer", "digest", "key", "location", "reason", "verdict"]
    ANSWER_FIELD_NUMBER: _ClassVar[int]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    VERDICT_FIELD_NUMBER: _ClassVar[int]
    answer: Answer
    digest: int
    key: str
    location: str
    reason: str
    verdict: Verdict
    def __init__(self, location: _Optional[str] = ..., key: _Optional[str] = ..., verdict: _Optional[_Union[Verdict, str]] = ..., reason: _Optional[str] = ..., answer: _Optional[_Union[Answer, _Mapping]] = ..., digest: _Optional[int] = ...) -> None: ...

class Settled(_message.Message):
    __slots__ = ["ambiguous", "error", "key", "location", "still_listed"]
    AMBIGUOUS_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    STILL_LISTED_FIELD_NUMBER: _ClassVar[int]
    ambiguous: bool
    error: Error
    key: str
    location: str
    still_listed: bool
    def __init__(self, location: _Optional[str] = ..., key: _Optional[str] = ..., error: _Optional[_Union[Error, _Mapping]] = ..., still_listed: bool = ..., ambiguous: bool = ...) -> None: ...

class Side(_message.Message):
    __slots__ = ["delivery_ids", "exclusive", "probes", "schema"]
    DELIVERY_IDS_FIELD_NUMBER: _ClassVar[int]
    EXCLUSIVE_FIELD_NUMBER: _ClassVar[int]
    PROBES_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    delivery_ids: bool
    exclusive: bool
    probes: bool
    schema: bytes
    def __init__(self, schema: _Optional[bytes] = ..., exclusive: bool = ..., probes: bool = ..., delivery_ids: bool = ...) -> None: ...

class SourceFull(_message.Message):
    __slots__ = ["full", "location"]
    FULL_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    full: bool
    location: str
    def __init__(self, location: _Optional[str] = ..., full: bool = ...) -> None: ...

class Staging(_message.Message):
    __slots__ = ["after", "in_sequence", "marker"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    IN_SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    MARKER_FIELD_NUMBER: _ClassVar[int]
    after: str
    in_sequence: bool
    marker: str
    def __init__(self, marker: _Optional[str] = ..., in_sequence: bool = ..., after: _Optional[str] = ...) -> None: ...

class StepConfig(_message.Message):
    __slots__ = ["command_dir", "endpoint", "files", "id", "properties", "step"]
    class FilesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: bytes
        def __init__(self, key: _Optional[str] = ..., value: _Optional[bytes] = ...) -> None: ...
    COMMAND_DIR_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    PROPERTIES_FIELD_NUMBER: _ClassVar[int]
    STEP_FIELD_NUMBER: _ClassVar[int]
    command_dir: str
    endpoint: str
    files: _containers.ScalarMap[str, bytes]
    id: str
    properties: bytes
    step: str
    def __init__(self, id: _Optional[str] = ..., step: _Optional[str] = ..., properties: _Optional[bytes] = ..., files: _Optional[_Mapping[str, bytes]] = ..., endpoint: _Optional[str] = ..., command_dir: _Optional[str] = ...) -> None: ...

class StepDescription(_message.Message):
    __slots__ = ["context", "name", "pure", "schema", "splits", "summary"]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PURE_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    SPLITS_FIELD_NUMBER: _ClassVar[int]
    SUMMARY_FIELD_NUMBER: _ClassVar[int]
    context: _containers.RepeatedScalarFieldContainer[str]
    name: str
    pure: bool
    schema: bytes
    splits: bool
    summary: str
    def __init__(self, name: _Optional[str] = ..., summary: _Optional[str] = ..., schema: _Optional[bytes] = ..., context: _Optional[_Iterable[str]] = ..., splits: bool = ..., pure: bool = ...) -> None: ...

class StepResult(_message.Message):
    __slots__ = ["content", "context", "format", "kind", "name", "position", "reason", "records"]
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    class ContextEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    BAD_PART: StepResult.Kind
    CONTENT_FIELD_NUMBER: _ClassVar[int]
    CONTEXT_FIELD_NUMBER: _ClassVar[int]
    DROPPED: StepResult.Kind
    FAILED: StepResult.Kind
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    KIND_UNSPECIFIED: StepResult.Kind
    NAME_FIELD_NUMBER: _ClassVar[int]
    PART: StepResult.Kind
    PASSED: StepResult.Kind
    POSITION_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    RETRY: StepResult.Kind
    SPLIT: StepResult.Kind
    content: Part
    context: _containers.ScalarMap[str, str]
    format: Format
    kind: StepResult.Kind
    name: str
    position: str
    reason: str
    records: RecordCounts
    def __init__(self, kind: _Optional[_Union[StepResult.Kind, str]] = ..., content: _Optional[_Union[Part, _Mapping]] = ..., context: _Optional[_Mapping[str, str]] = ..., name: _Optional[str] = ..., position: _Optional[str] = ..., reason: _Optional[str] = ..., format: _Optional[_Union[Format, _Mapping]] = ..., records: _Optional[_Union[RecordCounts, _Mapping]] = ...) -> None: ...

class StepState(_message.Message):
    __slots__ = ["error", "warnings"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    error: Error
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, error: _Optional[_Union[Error, _Mapping]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class Take(_message.Message):
    __slots__ = ["inline_max", "inspection", "key", "location", "max_bytes", "serial", "spool_dir"]
    INLINE_MAX_FIELD_NUMBER: _ClassVar[int]
    INSPECTION_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    MAX_BYTES_FIELD_NUMBER: _ClassVar[int]
    SERIAL_FIELD_NUMBER: _ClassVar[int]
    SPOOL_DIR_FIELD_NUMBER: _ClassVar[int]
    inline_max: int
    inspection: bool
    key: str
    location: str
    max_bytes: int
    serial: int
    spool_dir: str
    def __init__(self, location: _Optional[str] = ..., key: _Optional[str] = ..., spool_dir: _Optional[str] = ..., inline_max: _Optional[int] = ..., max_bytes: _Optional[int] = ..., serial: _Optional[int] = ..., inspection: bool = ...) -> None: ...

class ToAdapter(_message.Message):
    __slots__ = ["abort", "checkpointed", "close", "configure", "drain", "finish_requests", "growth", "lease", "listeners", "mark", "open", "pause", "ping", "poll", "probe", "publish", "recall", "release", "send", "set_position", "settle", "take", "widen"]
    ABORT_FIELD_NUMBER: _ClassVar[int]
    CHECKPOINTED_FIELD_NUMBER: _ClassVar[int]
    CLOSE_FIELD_NUMBER: _ClassVar[int]
    CONFIGURE_FIELD_NUMBER: _ClassVar[int]
    DRAIN_FIELD_NUMBER: _ClassVar[int]
    FINISH_REQUESTS_FIELD_NUMBER: _ClassVar[int]
    GROWTH_FIELD_NUMBER: _ClassVar[int]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    LISTENERS_FIELD_NUMBER: _ClassVar[int]
    MARK_FIELD_NUMBER: _ClassVar[int]
    OPEN_FIELD_NUMBER: _ClassVar[int]
    PAUSE_FIELD_NUMBER: _ClassVar[int]
    PING_FIELD_NUMBER: _ClassVar[int]
    POLL_FIELD_NUMBER: _ClassVar[int]
    PROBE_FIELD_NUMBER: _ClassVar[int]
    PUBLISH_FIELD_NUMBER: _ClassVar[int]
    RECALL_FIELD_NUMBER: _ClassVar[int]
    RELEASE_FIELD_NUMBER: _ClassVar[int]
    SEND_FIELD_NUMBER: _ClassVar[int]
    SETTLE_FIELD_NUMBER: _ClassVar[int]
    SET_POSITION_FIELD_NUMBER: _ClassVar[int]
    TAKE_FIELD_NUMBER: _ClassVar[int]
    WIDEN_FIELD_NUMBER: _ClassVar[int]
    abort: Abort
    checkpointed: Checkpointed
    close: Close
    configure: Configure
    drain: Drain
    finish_requests: FinishRequests
    growth: Growth
    lease: Lease
    listeners: Listeners
    mark: Mark
    open: Open
    pause: Pause
    ping: Ping
    poll: Poll
    probe: Probe
    publish: Publish
    recall: Recall
    release: Release
    send: Send
    set_position: SetPosition
    settle: Settle
    take: Take
    widen: Widen
    def __init__(self, configure: _Optional[_Union[Configure, _Mapping]] = ..., lease: _Optional[_Union[Lease, _Mapping]] = ..., poll: _Optional[_Union[Poll, _Mapping]] = ..., take: _Optional[_Union[Take, _Mapping]] = ..., settle: _Optional[_Union[Settle, _Mapping]] = ..., send: _Optional[_Union[Send, _Mapping]] = ..., probe: _Optional[_Union[Probe, _Mapping]] = ..., drain: _Optional[_Union[Drain, _Mapping]] = ..., ping: _Optional[_Union[Ping, _Mapping]] = ..., pause: _Optional[_Union[Pause, _Mapping]] = ..., recall: _Optional[_Union[Recall, _Mapping]] = ..., growth: _Optional[_Union[Growth, _Mapping]] = ..., publish: _Optional[_Union[Publish, _Mapping]] = ..., abort: _Optional[_Union[Abort, _Mapping]] = ..., release: _Optional[_Union[Release, _Mapping]] = ..., open: _Optional[_Union[Open, _Mapping]] = ..., close: _Optional[_Union[Close, _Mapping]] = ..., checkpointed: _Optional[_Union[Checkpointed, _Mapping]] = ..., set_position: _Optional[_Union[SetPosition, _Mapping]] = ..., widen: _Optional[_Union[Widen, _Mapping]] = ..., listeners: _Optional[_Union[Listeners, _Mapping]] = ..., mark: _Optional[_Union[Mark, _Mapping]] = ..., finish_requests: _Optional[_Union[FinishRequests, _Mapping]] = ...) -> None: ...

class ToAdapterFrame(_message.Message):
    __slots__ = ["messages"]
    MESSAGES_FIELD_NUMBER: _ClassVar[int]
    messages: _containers.RepeatedCompositeFieldContainer[ToAdapter]
    def __init__(self, messages: _Optional[_Iterable[_Union[ToAdapter, _Mapping]]] = ...) -> None: ...

class Widen(_message.Message):
    __slots__ = ["extra", "location"]
    EXTRA_FIELD_NUMBER: _ClassVar[int]
    LOCATION_FIELD_NUMBER: _ClassVar[int]
    extra: int
    location: str
    def __init__(self, location: _Optional[str] = ..., extra: _Optional[int] = ...) -> None: ...

class Verdict(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Arrival(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
