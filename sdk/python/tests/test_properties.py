from __future__ import annotations

import json
import unittest
from dataclasses import dataclass, field
from typing import Annotated, Iterator, Literal, Optional

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb
from fairlead_sdk.server import Server
from fairlead_sdk.lease import Lease


@dataclass(frozen=True)
class Mailbox:
    address: Annotated[str, "Server.", sdk.reach("110", "tls=implicit:995")]
    password: sdk.Secret = sdk.Secret()
    timeout: sdk.Duration = sdk.Duration("30s")
    tls: Literal["none", "implicit"] = "none"
    most: Annotated[int, sdk.Keywords({"minimum": 1})] = 5
    folders: list[str] = field(default_factory=list)
    proxy: Optional[str] = None

    def validate(self) -> Iterator[sdk.PropertyError]:
        if self.tls == "none" and self.password:
            yield sdk.PropertyError("password", "needs tls")


def problems(text: str) -> dict[str, str]:
    try:
        sdk.decode(Mailbox, text.encode())
    except sdk.PropertyErrors as err:
        return {p.name: p.problem for p in err.problems}
    return {}


class Properties(unittest.TestCase):
    def test_schema(self) -> None:
        schema = sdk.schema(Mailbox)
        self.assertEqual(schema["required"], ["address"])
        self.assertEqual(schema["properties"]["address"], {
            "type": "string", "description": "Server.", "x-fairlead-reach": True,
            "x-fairlead-default-ports": {"": "110", "tls=implicit": "995"},
        })  # fmt: skip
        self.assertEqual(schema["properties"]["password"], {"type": "string", "writeOnly": True})
        self.assertEqual(schema["properties"]["tls"]["enum"], ["none", "implicit"])
        self.assertEqual(schema["properties"]["timeout"]["default"], "30s")
        self.assertEqual(schema["properties"]["most"], {"type": "integer", "minimum": 1, "default": 5})
        json.dumps(schema)

    def test_decoding(self) -> None:
        given = b'{"address": "a", "timeout": "1m30s", "folders": ["x"], "tls": "implicit", "password": "geheim"}'
        p = sdk.decode(Mailbox, given)
        self.assertEqual((p.timeout, p.folders, p.most, p.password.reveal()), (90.0, ["x"], 5, "geheim"))
        self.assertNotIn("geheim", repr(p) + str(p.password) + f"{p.password}")

    def test_all_problems_are_reported_together(self) -> None:
        found = problems('{"adress": "a", "timeout": "soon", "most": true, "folders": [1], "tls": "some"}')
        self.assertEqual(sorted(found), ["address", "adress", "folders.0", "most", "timeout", "tls"])
        self.assertIn("did you mean address?", found["adress"])
        self.assertEqual(problems('{"address": "a", "password": "x"}'), {"password": "needs tls"})
        self.assertIn("", problems("no JSON"))

    def test_references_are_not_validated(self) -> None:
        adapter = sdk.Adapter("mailbox", "1.0.0", "For tests.", sdk.polled(Mailbox, lambda p, env: None))  # type: ignore[arg-type,return-value]
        self.assertEqual(adapter.problems(), [])
        given = b'{"address": "a", "timeout": "${env:TIMEOUT}", "most": "x"}'
        found = Server(adapter, Lease(lambda: None)).check(pb.CheckRequest(receive=True, properties=given), None)
        self.assertEqual([p.property for p in found.problems], ["most"])
