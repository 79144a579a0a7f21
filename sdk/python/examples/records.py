"""A step that splits a text file into one message per line, with a field of the line as a property.

    python3 -m fairlead_sdk records.py -o adapters/fairlead-adapter-records
    fairlead step check adapters/fairlead-adapter-records --case records.yaml
"""

from __future__ import annotations

import codecs
from dataclasses import dataclass
from typing import Annotated, Iterator

import fairlead_sdk as sdk

MAX_LINE_BYTES = 4096


@dataclass(frozen=True)
class Settings:
    separator: Annotated[str, "Text that ends the first field of a line."] = ";"

    def validate(self) -> Iterator[sdk.PropertyError]:
        if not self.separator:
            yield sdk.PropertyError("separator", "must not be empty")


class Records:
    def __init__(self, settings: Settings, env: sdk.StepEnv) -> None:
        self.separator = settings.separator

    def process(self, message: sdk.StepInput, out: sdk.StepOutput) -> None:
        number = 0
        while line := message.content.readline(MAX_LINE_BYTES + 1):  # the limit keeps memory flat
            number += 1
            position = f"line {number}"
            if len(line) > MAX_LINE_BYTES:
                raise sdk.StepError(f"the line is longer than {MAX_LINE_BYTES} bytes; check the line endings", position)
            if number == 1:
                line = line.removeprefix(codecs.BOM_UTF8)
            kind, found, _ = line.decode(errors="surrogateescape").partition(self.separator)
            if found:
                out.part(position=position, context={"records.kind": kind}).write(line)
            else:
                out.bad_part(f'the line has no "{self.separator}"', position=position).write(line)
        if number == 0:
            out.drop("the file is empty")


records = sdk.step(
    Settings, Records, name="records", summary="Splits a file into lines.", context=["records.kind"], splits=True
)

if __name__ == "__main__":
    sdk.serve(sdk.Adapter(name="records", version="1.0.0", summary="Provides the records step.", steps=[records]))
