from __future__ import annotations

import os
import tempfile
import unittest
from unittest import mock

import fairlead_sdk as sdk
from fairlead_sdk import login


class Login(unittest.TestCase):
    def test_refused_login_waits_for_a_new_secret_or_an_operator(self) -> None:
        connect = mock.Mock(side_effect=sdk.LoginRefused("wrong password"))

        def logins_after(secret: str) -> int:
            with self.assertRaisesRegex(sdk.LoginRefused, "wrong password; logins are paused until"):
                sdk.log_in(sdk.Env(endpoint="out", log=mock.Mock()), "erp:21", "edi", sdk.Secret(secret), connect)
            return connect.call_count

        with tempfile.TemporaryDirectory() as shared, mock.patch.dict(os.environ, FAIRLEAD_LOGINS=shared):
            self.assertEqual([logins_after(secret) for secret in ("old", "old", "new")], [1, 1, 2])
            login._write(login._path("retry", "out"), {"at": login._now() + 1})
            self.assertEqual(logins_after("old"), 3)
