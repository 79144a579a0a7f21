from __future__ import annotations

import unittest

import fairlead_sdk as sdk
from fairlead_sdk import adapter_pb2 as pb

from .runtime import Runtime
from .test_polled import NoProperties
from .test_pulled import Keys


class Counted(Keys, sdk.BacklogCounter):
    def __init__(self, properties, env):
        super().__init__()
        self.counts = [7]
        env.warn_about("key", "expires")
        env.warn_about("disk", "full")
        env.warn_about("key", "")

    def backlog(self):
        if not self.counts:
            raise sdk.Disconnected("the broker is down")
        return sdk.Backlog(self.counts.pop())


class Reports(unittest.TestCase):
    def setUp(self):
        self.runtime = Runtime(sdk.Adapter("keys", "1.0.0", "For tests.", sdk.pulled(NoProperties, Counted)))
        self.addCleanup(self.runtime.hang_up)

    def test_a_failed_count_makes_the_backlog_unknown(self):
        self.assertEqual([self.runtime.expect("backlog").count for _ in range(2)], [7, -1])

    def test_a_warning_from_open_keeps_its_code(self):
        error = self.runtime.expect("endpoint_state").error
        self.assertEqual((error.kind, error.code, error.text), (pb.Error.PERMANENT, "disk", "full"))
