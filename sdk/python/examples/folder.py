"""Receives files from a folder and sends files to a folder."""

import contextlib
import os
import pathlib
import shutil
from dataclasses import dataclass
from typing import Annotated, Iterator

import fairlead_sdk as sdk


@dataclass(frozen=True)
class Folder:
    directory: Annotated[str, "Absolute path of the folder.", sdk.SOURCE]
    stable_for: Annotated[sdk.Duration, "How long a file must stay unchanged before pickup."] = sdk.Duration("2s")

    def validate(self) -> Iterator[sdk.PropertyError]:
        if not os.path.isabs(self.directory):
            yield sdk.PropertyError("directory", "is not an absolute path")

    def items(self) -> Iterator[sdk.Item]:
        for path in pathlib.Path(self.directory).iterdir():
            with contextlib.suppress(FileNotFoundError):  # settled in the meantime
                if path.is_file() and not path.name.startswith("."):
                    yield self.item(path)

    def item(self, path: pathlib.Path) -> sdk.Item:
        """Builds an item whose key changes whenever the file does."""
        at = path.stat()
        return sdk.Item(
            f"{path.name}|{at.st_size}|{at.st_mtime_ns}", at.st_size, {"folder.name": path.name},
            size_is=sdk.SizeKind.EXACT, stable_for=self.stable_for, handle=path, record=path.name,
        )  # fmt: skip


def gone(folder: pathlib.Path, text: str) -> sdk.AdapterError:
    """Returns Gone only if the folder is still there. Otherwise an outage, such as an unmounted share,
    would make the runtime forget items that still exist."""
    return sdk.Gone(text) if folder.is_dir() else sdk.Disconnected(f"{folder} is not available")


class Endpoint:
    def __init__(self, folder: Folder, env: sdk.Env) -> None:
        self.folder, self.root = folder, pathlib.Path(folder.directory)

    def list(self) -> Iterator[sdk.Item]:
        return self.folder.items()

    def open(self, item: sdk.Item) -> sdk.Content:
        try:
            return sdk.body(item.handle.open("rb"))
        except FileNotFoundError as err:
            raise gone(item.handle.parent, str(err)) from err

    def settle(self, item: sdk.Item) -> None:
        if not item.handle.exists() or self.folder.item(item.handle).key != item.key:
            raise gone(item.handle.parent, f"{item.handle} is not the file that was read")
        item.handle.unlink()

    def send(self, message: sdk.Message) -> None:
        temporary = self.root / f".{message.delivery_id}"
        try:
            with message.body.open() as body, temporary.open("wb") as file:
                shutil.copyfileobj(body, file)
                file.flush()
                os.fsync(file.fileno())
        except OSError as err:  # the message has not arrived: the file is still hidden
            raise sdk.Disconnected(str(err)) from err
        sdk.check_lease()
        temporary.rename(self.root / message.delivery_id)  # atomic, and every attempt uses the same name
        message.report_written(str(self.root / message.delivery_id))
        message.report_answer(self.root.absolute().as_uri(), "")  # a server's reply would be the second argument

    def probe(self, message: sdk.Message) -> sdk.Arrival:
        unfinished = (self.root / f".{message.delivery_id}").exists()  # check first: it may be renamed in between
        if (self.root / message.delivery_id).exists():
            return sdk.Arrival.ARRIVED
        return sdk.Arrival.ABSENT if unfinished else sdk.Arrival.UNKNOWN  # a consumer may have taken it

    def close(self) -> None:
        pass


if __name__ == "__main__":
    sdk.serve(sdk.Adapter(
        name="folder", version="1.0.0", summary="Receives files from a folder and sends files to a folder.",
        receive=sdk.polled(Folder, Endpoint, exclusive=True), send=sdk.sends(Folder, Endpoint, probes=True),
        context=["folder.name"],
    ))  # fmt: skip
