"""An application that uses Confluent's Python client. Usage: client.py BROKER REGISTRY COMMAND ARGUMENT...

send KIND TOPIC            registers the schemas of KIND, and sends its records and a tombstone
expect KIND TOPIC          fails unless the topic has exactly those records
send-orders VERSION FIRST COUNT   sends numbered orders to the topic "orders"
print TOPIC COUNT          prints the keys and Avro values of a topic
"""

import datetime as dt
import decimal
import json
import pathlib
import sys
import time
import uuid

from confluent_kafka import Consumer, Producer
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, text_format, timestamp_pb2

broker, url, command, *arguments = sys.argv[1:]
registry = SchemaRegistryClient({"url": url})

# As protoc would compile them. The serializer registers the import as a reference.
PROTOS = [
    """name: "money.proto" package: "common" syntax: "proto3"
    message_type {name: "Money" field {name: "cents" number: 1 type: TYPE_SINT64 label: LABEL_OPTIONAL}}""",
    """name: "payment.proto" package: "shop" syntax: "proto3" dependency: ["money.proto", "google/protobuf/timestamp.proto"]
    message_type {name: "Other" field {name: "id" number: 1 type: TYPE_INT64 label: LABEL_OPTIONAL}}
    message_type {name: "Events" nested_type {name: "Payment"
      field {name: "id" number: 1 type: TYPE_INT64 label: LABEL_OPTIONAL}
      field {name: "line_count" number: 2 type: TYPE_INT32 label: LABEL_OPTIONAL}
      field {name: "total" number: 3 type: TYPE_MESSAGE type_name: ".common.Money" label: LABEL_OPTIONAL}
      field {name: "at" number: 4 type: TYPE_MESSAGE type_name: ".google.protobuf.Timestamp" label: LABEL_OPTIONAL}
      field {name: "raw" number: 5 type: TYPE_BYTES label: LABEL_OPTIONAL}}}""",
]


def avro():
    payment = {
        "id": 2**63 - 1,
        "amount": decimal.Decimal("-12345678901234567890.10"),
        "at": dt.datetime(1969, 12, 31, 23, 59, 59, 999999, dt.UTC),
        "due": dt.date(2027, 1, 5),
        "trace": uuid.UUID("123e4567-e89b-12d3-a456-426614174000"),
        "raw": b"\0\n\xff",
        "rates": {"EUR": [0.10000000149011612, float("inf")]},
        "event": ("shop.Canceled", {"by": "Müller"}),
    }
    schema = pathlib.Path(__file__).with_name("payment.avsc").read_text()
    return payment, AvroSerializer(registry, schema), AvroDeserializer(registry, return_record_name=True)


def avro_reference():
    color = Schema('{"type": "enum", "name": "common.Color", "symbols": ["RED", "BLUE"]}', "AVRO")
    registry.register_schema("color", color)
    text = '{"type": "record", "name": "shop.Item", "fields": [{"name": "color", "type": "common.Color"}]}'
    schema = Schema(text, "AVRO", [SchemaReference("common.Color", "color", 1)])
    return {"color": "BLUE"}, AvroSerializer(registry, schema), AvroDeserializer(registry)


def protobuf():
    pool = descriptor_pool.Default()
    for text in PROTOS:
        pool.Add(text_format.Parse(text, descriptor_pb2.FileDescriptorProto()))
    message = message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Events.Payment"))
    payment = message(id=2**63 - 1, total={"cents": -5}, at=timestamp_pb2.Timestamp(nanos=1), raw=b"\0\n\xff")
    return payment, ProtobufSerializer(message, registry), ProtobufDeserializer(message)


def json_schema():
    schema = '{"$schema": "http://json-schema.org/draft-07/schema#", "title": "Payment", "type": "object"}'
    return {"id": 2**63 - 1}, JSONSerializer(schema, registry), JSONDeserializer(schema)


KINDS = {"avro": avro, "reference": avro_reference, "protobuf": protobuf, "json": json_schema}
# In Avro, the first key is valid UTF-8 and the second is not, so Fairlead carries them differently.
KEYS = [5, 2**40]


def produce(topic, records):
    producer = Producer({"bootstrap.servers": broker, "enable.idempotence": True})
    errors = []
    for key, value in records:
        producer.produce(topic, value, key, on_delivery=lambda error, _: error and errors.append(error))
    if producer.flush(120) or errors:
        sys.exit(f"cannot send to {topic}: {errors}")


def consume(topic, count):
    consumer = Consumer({"bootstrap.servers": broker, "group.id": str(uuid.uuid4()), "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    records, deadline = [], time.monotonic() + 120
    while len(records) < count and time.monotonic() < deadline:
        records += [m for m in consumer.consume(100, 0.2) if not m.error()]
    consumer.close()
    return records


def send(kind, topic):
    value, serialize, _ = KINDS[kind]()
    serialize_key = AvroSerializer(registry, '{"type": "record", "name": "Key", "fields": [{"name": "n", "type": "long"}]}')
    keys = [serialize_key({"n": n}, SerializationContext(kind, MessageField.KEY)) for n in KEYS]
    produce(topic, zip(keys, [serialize(value, SerializationContext(kind, MessageField.VALUE)), None], strict=True))


def expect(kind, topic):
    value, _, deserialize = KINDS[kind]()
    got = {}
    for m in consume(topic, len(KEYS)):
        key = AvroDeserializer(registry)(m.key(), SerializationContext(kind, MessageField.KEY))
        got[key["n"]] = deserialize(m.value(), SerializationContext(kind, MessageField.VALUE))
    if got != dict(zip(KEYS, [value, None], strict=True)):
        sys.exit(f"{topic} has {got}")


def send_orders(version, first, count):
    """Each version adds a field before the ID, so a record is unreadable with any other version."""
    added = [{"name": f"v{n}", "type": "int", "default": 0} for n in range(int(version), 1, -1)]
    schema = {"type": "record", "name": "Order", "fields": [*added, {"name": "id", "type": "string"}]}
    serialize, context = AvroSerializer(registry, json.dumps(schema)), SerializationContext("orders", MessageField.VALUE)
    numbers = range(int(first), int(first) + int(count))
    produce("orders", [(str(n % 10), serialize({"id": f"order-{n:06}"} | {f["name"]: n for f in added}, context)) for n in numbers])


def print_topic(topic, count):
    for m in consume(topic, int(count)):
        print(m.key().decode(), *AvroDeserializer(registry)(m.value(), SerializationContext(topic, MessageField.VALUE)).values())


{"send": send, "expect": expect, "send-orders": send_orders, "print": print_topic}[command](*arguments)
