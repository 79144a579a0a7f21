from __future__ import annotations

import socket
import threading
import unittest

import fairlead_sdk as sdk
from fairlead_sdk import lease
from fairlead_sdk.wire import source_key, wire_key


class Leases(unittest.TestCase):
    def test_guarded_socket_rejects_writes_after_expiry(self) -> None:
        now = [0]
        ended = threading.Event()
        own = lease.Lease(ended.set, lambda: now[0])
        lease.use(own)
        self.addCleanup(lease.use, None)
        own.renew(10)
        here, there = socket.socketpair()
        with sdk.guard(here), there:
            here.sendall(b"in time")
            self.assertEqual(there.recv(100), b"in time")
            now[0] = 10
            with self.assertRaises(sdk.Disconnected):
                here.sendall(b"too late")
            self.assertTrue(ended.is_set())
            own.renew(20)  # does not revive the lease
            with self.assertRaises(sdk.Disconnected):
                sdk.check_lease()
        own.stop()


class Keys(unittest.TestCase):
    def test_keys_round_trip(self) -> None:
        for key in ("plain", "Übergröße 100%", "bytes:x%41", "sha256:x", "not utf-8 \udcff%"):
            self.assertEqual(source_key(wire_key(key)), key)
            wire_key(key).encode()
        self.assertLess(len(wire_key("x" * 2000)), 100)
        with self.assertRaises(sdk.Permanent):
            source_key(wire_key("x" * 2000))
