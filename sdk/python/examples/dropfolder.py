"""Puts each message into a folder exactly once, even if a consumer takes files as they appear."""

import os
import pathlib
import secrets
import shutil
from dataclasses import dataclass
from typing import Annotated, Iterator

import fairlead_sdk as sdk


@dataclass(frozen=True)
class Folder:
    directory: Annotated[str, "Absolute path of the folder."]

    def validate(self) -> Iterator[sdk.PropertyError]:
        if not os.path.isabs(self.directory):
            yield sdk.PropertyError("directory", "is not an absolute path")


class DropFolder:
    """A receipt is the message's ID and a random attempt. It names two hidden files: the content, and
    an empty marker that outlives the content's rename. A cleanup job would remove both."""

    def __init__(self, folder: Folder, env: sdk.Env) -> None:
        self.root = pathlib.Path(folder.directory)

    def stages(self) -> bool:
        return True

    def send(self, message: sdk.Message) -> None:
        receipt = self.stage(message)
        self.publish(message, receipt, repeated=False)
        self.release(receipt)

    def stage(self, message: sdk.Message) -> str:
        receipt = f"{message.delivery_id}.{secrets.token_hex(4)}"
        staged, marker = self._files(receipt)
        try:
            if message.attempted:
                for kind in ("marker", "staged"):  # markers first, as in abort
                    for path in self.root.glob(f".{message.delivery_id}.*.{kind}.part"):
                        path.unlink(missing_ok=True)
            marker.touch()
            with message.body.open() as body, staged.open("xb") as file:
                shutil.copyfileobj(body, file)
                file.flush()
                os.fsync(file.fileno())
            self._sync()
        except OSError as err:
            raise sdk.Disconnected(str(err)) from err
        return receipt

    def publish(self, message: sdk.Message, receipt: str, repeated: bool) -> sdk.Publication:
        staged, marker = self._files(receipt)
        final = self.root / message.delivery_id
        sdk.check_lease()
        try:
            staged.rename(final)
            inferred = False
        except FileNotFoundError:
            self._check_reachable()
            inferred = not final.exists()
        if inferred and not repeated:
            marker.unlink(missing_ok=True)
            raise sdk.Permanent(f"{staged} was removed before its rename; have other programs ignore hidden files")
        if inferred and not marker.exists():
            return sdk.Publication(sdk.Arrival.UNKNOWN)
        self._sync()  # also after a predecessor's rename, which may not be durable yet
        return sdk.Publication(sdk.Arrival.ARRIVED, inferred)

    def abort(self, receipt: str) -> sdk.Arrival:
        staged, marker = self._files(receipt)
        self._check_reachable()
        published = not staged.exists() and marker.exists()
        marker.unlink(missing_ok=True)  # remove this first: a marker alone means "published"
        try:
            staged.unlink()
        except FileNotFoundError:
            return sdk.Arrival.ARRIVED if published else sdk.Arrival.UNKNOWN
        return sdk.Arrival.ABSENT

    def release(self, receipt: str) -> None:
        self._check_reachable()
        self._files(receipt)[1].unlink(missing_ok=True)

    def close(self) -> None:
        pass

    def _files(self, receipt: str) -> tuple[pathlib.Path, pathlib.Path]:
        if "/" in receipt:
            raise sdk.Permanent(f"receipt {receipt!r} was not issued by this adapter")
        return self.root / f".{receipt}.staged.part", self.root / f".{receipt}.marker.part"

    def _check_reachable(self) -> None:
        if not self.root.is_dir():
            raise sdk.Disconnected(f"{self.root} is not a directory")

    def _sync(self) -> None:
        directory = os.open(self.root, os.O_RDONLY)
        try:
            os.fsync(directory)
        finally:
            os.close(directory)


if __name__ == "__main__":
    sdk.serve(sdk.Adapter(
        name="dropfolder", version="1.0.0", summary="Puts each message into a folder exactly once.",
        send=sdk.sends(Folder, DropFolder),
    ))  # fmt: skip
