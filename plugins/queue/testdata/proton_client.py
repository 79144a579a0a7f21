"""An AMQP 1.0 client that shares no code with the adapter.

Usage: proton_client.py HOST:PORT QUEUE COMMAND

send         sends one sample message for each kind of body
check        receives them and prints every difference from the samples
show         receives one message and prints its properties, one per line
undecodable  sends a message with a char property
"""

import sys
import uuid

import proton
from proton.utils import BlockingConnection

FIELDS = [
    "body", "inferred", "correlation_id", "subject", "address", "reply_to", "content_type", "content_encoding",
    "creation_time", "expiry_time", "priority", "group_id", "group_sequence", "reply_to_group_id", "user_id", "id",
]  # fmt: skip
HEADERS = {
    "text": "Zoë", "bool": True, "null": None, "bytes": b"\xff\x00", "byte": proton.byte(-1), "short": proton.short(-2),
    "int": proton.int32(-3), "long": -4, "ubyte": proton.ubyte(5), "ushort": proton.ushort(6), "uint": proton.uint(7),
    "ulong": proton.ulong(2**64 - 1), "float": proton.float32(0.5), "double": 0.1,
    "time": proton.timestamp(1700000000123), "uuid": uuid.UUID(int=8),
}  # fmt: skip
BODIES = [
    (b"\x00data", True), (b"", True), ("Zoë", False), (b"binary value", False), (None, False), (17, False),
    ({"b": [1, None, {"c": 0.5}], "a": uuid.UUID(int=1), "d": {}}, False), (["sequence", 2], True),
    (proton.Described(proton.ulong(0x1234), {"a": 1, "b": 2}), False),
]  # fmt: skip
IDS = ["text", uuid.UUID(int=9), proton.ulong(10), b"\xff"]


def samples() -> list[proton.Message]:
    return [
        proton.Message(
            body=body, inferred=inferred, id=IDS[i] if i < len(IDS) else f"m{i}", correlation_id=IDS[i % len(IDS)],
            subject="subject", address="to", reply_to="answers", content_type="application/x-test",
            content_encoding="gzip", creation_time=1700000000.5, expiry_time=4000000000.0, priority=7, group_id="g",
            group_sequence=3, reply_to_group_id="rg", user_id=b"tester", durable=True, properties={**HEADERS, "n": i},
            annotations={proton.symbol("x-opt-jms-msg-type"): proton.byte(5)},
        )
        for i, (body, inferred) in enumerate(BODIES)
    ]  # fmt: skip


def describe(m: proton.Message) -> dict[str, object]:
    named = {**(m.properties or {}), **(m.annotations or {})}
    return {**{name: getattr(m, name) for name in FIELDS}, **{f"header {name}": v for name, v in named.items()}}


def canonical(value: object) -> str:
    """Returns the value with its types, ignoring the order of maps."""
    if isinstance(value, proton.Described):
        return f"Described({value.descriptor!r}, {canonical(value.value)})"
    if isinstance(value, dict):
        return str(sorted((repr(k), canonical(v)) for k, v in value.items()))
    return repr(value)


def main(address: str, queue: str, command: str) -> None:
    c = BlockingConnection(f"amqp://tester:secret@{address}", timeout=60, allowed_mechs="PLAIN", allow_insecure_mechs=True)
    if command == "send":
        sender = c.create_sender(f"/queues/{queue}")
        for m in samples():
            if m.body is None:  # proton would omit the body section, which RabbitMQ refuses
                encoded = m.encode() + b"\x00\x53\x77\x40"
                m.encode = lambda data=encoded: data
            sender.send(m)
    elif command == "undecodable":
        c.create_sender(f"/queues/{queue}").send(proton.Message(body="x", properties={"c": proton.char("c")}))
    elif command == "show":
        for name, value in describe(c.create_receiver(f"/queues/{queue}").receive()).items():
            print(f"{name}={value!r}")
    else:
        receiver = c.create_receiver(f"/queues/{queue}")
        arrived = sorted((receiver.receive() for _ in BODIES), key=lambda m: m.properties["n"])
        for sample, m in zip(samples(), arrived, strict=True):
            got = describe(m)
            for name, want in describe(sample).items():
                if canonical(got.get(name, "missing")) != canonical(want):
                    print(f"body {sample.body!r}: {name} is {got.get(name, 'missing')!r}, want {want!r}")
    c.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
