"""Parts and properties that an adapter does not forward."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Dropped:
    """A part or property of a message that an adapter does not forward. The runtime adds it to the
    message's history. The first occurrence of each reason is also logged."""

    name: str
    """Identifies the part or property, such as "attachment logo.png" or "header x-death"."""
    reason: str
    """Why it was dropped. Use identical text for the same reason."""
