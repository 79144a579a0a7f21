"""Compares Fairlead's Avro with fastavro, on random schemas and values.

write SEED COUNT   prints each case: its schema, fastavro's record, and the documented JSON
check SEED COUNT   reads Fairlead's JSON for each record, and its record for each JSON
"""

import base64
import datetime as dt
import decimal
import io
import json
import math
import random
import struct
import sys
import uuid

import fastavro

decimal.getcontext().prec = 100
PRIMITIVES = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"]
LOGICAL = {
    "date": "int", "time-millis": "int", "time-micros": "long", "uuid": "string",
    "timestamp-millis": "long", "timestamp-micros": "long",
    "local-timestamp-millis": "long", "local-timestamp-micros": "long",
}


class Number(str):
    """The exact text of a JSON number."""


class Generator:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.named = {}

    def define(self, kind, **attributes):
        name = f"{self.random.choice(['a', 'a.b'])}.T{len(self.named)}"
        self.named[name] = {"type": kind, "name": name, **attributes}
        return self.named[name]

    def schema(self, depth):
        r = self.random
        kinds = ["primitive", "primitive", "logical", "decimal", "enum", "fixed", "reference"]
        kind = r.choice(kinds + ["record", "array", "map", "union"] * 2 * (depth > 0))
        if kind == "logical":
            name = r.choice(list(LOGICAL))
            return {"type": LOGICAL[name], "logicalType": name}
        if kind == "decimal":
            precision = r.randint(1, 38)
            attributes = {"logicalType": "decimal", "precision": precision, "scale": r.randint(0, precision)}
            return self.define("fixed", size=16, **attributes) if r.random() < 0.5 else {"type": "bytes", **attributes}
        if kind == "enum":
            return self.define("enum", symbols=["A", "B", "C"])
        if kind == "fixed":
            return self.define("fixed", size=r.randint(1, 5))
        if kind == "reference" and self.named:
            return r.choice(list(self.named))
        if kind == "record":
            return self.record(depth)
        if kind == "array":
            return {"type": "array", "items": self.schema(depth - 1)}
        if kind == "map":
            return {"type": "map", "values": self.schema(depth - 1)}
        if kind == "union":
            return self.union(depth)
        return r.choice(PRIMITIVES)

    def record(self, depth):
        fields = [{"name": f"f{i}", "type": self.schema(depth - 1)} for i in range(self.random.randint(0, 5))]
        return self.define("record", fields=fields)

    def union(self, depth):
        branches = {}
        for _ in range(self.random.randint(1, 3)):
            known = dict(self.named)
            branch = self.schema(depth - 1)
            if isinstance(branch, list) or self.name(branch) in branches:
                self.named = known
            else:
                branches[self.name(branch)] = branch
        union = list(branches.values())
        if not union or "null" not in branches and self.random.random() < 0.6:
            union.insert(self.random.randint(0, len(union)), "null")
        return union

    @staticmethod
    def name(schema):
        return schema if isinstance(schema, str) else schema.get("name", schema["type"])

    def value(self, schema):
        """Returns a value for fastavro, and the same value for JSON."""
        r = self.random
        if isinstance(schema, list):
            branch = r.choice(schema)
            value, plain = self.value(branch)
            tagged = branch != "null" and len([b for b in schema if b != "null"]) > 1
            return (self.name(branch), value), {self.name(branch): plain} if tagged else plain
        if isinstance(schema, str):
            schema = self.named.get(schema, {"type": schema})
        if "logicalType" in schema:
            return self.logical(schema)
        kind = schema["type"]
        if kind == "array":
            pairs = [self.value(schema["items"]) for _ in range(r.randint(0, 3))]
            return [p[0] for p in pairs], [p[1] for p in pairs]
        if kind == "record":
            pairs = {f["name"]: self.value(f["type"]) for f in schema["fields"]}
        elif kind == "map":
            pairs = {self.text(): self.value(schema["values"]) for _ in range(r.randint(0, 3))}
        else:
            return self.scalar(schema)
        return {k: p[0] for k, p in pairs.items()}, {k: p[1] for k, p in pairs.items()}

    def text(self):
        return "".join(self.random.choices('ab"\\\n\x00ü漢😀', k=self.random.randint(0, 4)))

    def scalar(self, schema):
        r, kind = self.random, schema["type"]
        if kind in ("int", "long"):
            limit = 2 ** r.randint(1, 31 if kind == "int" else 63)
            n = r.choice([-limit, limit - 1, r.randrange(-limit, limit)])
            return n, Number(n)
        if kind in ("float", "double"):
            layout = "<f" if kind == "float" else "<d"
            (f,) = struct.unpack(layout, r.randbytes(struct.calcsize(layout)))
            if r.random() < 0.1 or not math.isfinite(f):
                return r.choice([(math.nan, "NaN"), (math.inf, "Infinity"), (-math.inf, "-Infinity")])
            return f, (layout, f)
        if kind in ("bytes", "fixed"):
            raw = r.randbytes(schema.get("size", r.randint(0, 5)))
            return raw, base64.b64encode(raw).decode()
        value = {"null": None, "boolean": r.random() < 0.5, "string": self.text(), "enum": r.choice("ABC")}[kind]
        return value, value

    def logical(self, schema):
        r, name = self.random, schema["logicalType"]
        if name == "decimal":
            limit = 10 ** r.randint(1, schema["precision"])
            d = decimal.Decimal(r.randrange(-limit + 1, limit)).scaleb(-schema["scale"])
            return d, Number(format(d, "f"))
        if name == "uuid":
            value = uuid.UUID(bytes=r.randbytes(16))
            return value, str(value)
        unit, spec = (1000, "milliseconds") if name.endswith("millis") else (1, "microseconds")
        at = dt.datetime(1970, 1, 1, tzinfo=dt.UTC) + dt.timedelta(microseconds=r.randrange(-6 * 10**16, 25 * 10**16) // unit * unit)
        local = at.replace(tzinfo=None)
        if name == "date":
            return at.date(), at.date().isoformat()
        if name.startswith("time-"):
            return at.time(), at.time().isoformat(spec)
        if name.startswith("local-"):
            return local, local.isoformat(timespec=spec)
        return at, local.isoformat(timespec=spec) + "Z"


def dump(plain):
    if isinstance(plain, dict):
        return "{" + ",".join(f"{json.dumps(k)}:{dump(v)}" for k, v in plain.items()) + "}"
    if isinstance(plain, list):
        return "[" + ",".join(map(dump, plain)) + "]"
    if isinstance(plain, tuple):
        return repr(plain[1])
    return plain if isinstance(plain, Number) else json.dumps(plain)


def same(got, want):
    if isinstance(want, dict):
        return isinstance(got, dict) and got.keys() == want.keys() and all(same(got[k], want[k]) for k in want)
    if isinstance(want, list):
        return isinstance(got, list) and len(got) == len(want) and all(map(same, got, want, strict=True))
    if isinstance(want, tuple):
        return isinstance(got, Number) and struct.pack(want[0], float(got)) == struct.pack(*want)
    return type(got) is type(want) and got == want


def cases(seed, count):
    for i in range(count):
        generator = Generator(f"{seed}/{i}")
        schema = generator.record(4)
        value, plain = generator.value(schema)
        record = io.BytesIO()
        fastavro.schemaless_writer(record, schema, value)
        yield schema, record.getvalue(), plain


def read(schema, record):
    stream = io.BytesIO(record)
    return repr(fastavro.schemaless_reader(stream, schema, return_named_type=True)), stream.read()


def main(command, seed, count):
    for schema, record, plain in cases(seed, int(count)):
        if command == "write":
            print(json.dumps({"Schema": json.dumps(schema), "Record": base64.b64encode(record).decode(), "JSON": dump(plain)}))
            continue
        result = json.loads(sys.stdin.readline())
        if not same(json.loads(result["JSON"], parse_int=Number, parse_float=Number), plain):
            sys.exit(f"{json.dumps(schema)}\ndecoded {result['JSON']}\nwant    {dump(plain)}")
        got, want = read(schema, base64.b64decode(result["Record"] or "")), read(schema, record)
        if got != want:
            sys.exit(f"{json.dumps(schema)}\nencoded {got}\nwant    {want}")


main(*sys.argv[1:])
