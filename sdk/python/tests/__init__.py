"""Silences the logging of errors that the tests cause on purpose."""

import logging

logging.disable()
