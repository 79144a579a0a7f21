"""Takes files from a web server, and puts files on it."""

import http.client
import json
import urllib.parse
from dataclasses import dataclass
from typing import Annotated, Iterator

import fairlead_sdk as sdk


@dataclass(frozen=True)
class Folder:
    address: Annotated[str, "The server, as host:port.", sdk.reach("80")]
    folder: Annotated[str, "Its folder."]


class Endpoint:
    def __init__(self, folder: Folder, env: sdk.Env) -> None:
        self.folder = folder

    def ask(self, method: str, name: str = "", body: object = None, **headers: str) -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection(self.folder.address, timeout=30)
        try:
            connection.connect()
        except OSError as err:
            raise sdk.Disconnected(str(err)) from err
        connection.sock = sdk.guard(connection.sock)
        path = f"/{self.folder.folder}/{urllib.parse.quote(name)}"
        connection.request(method, path, body, {key.replace("_", "-"): value for key, value in headers.items()})
        return connection.getresponse()

    def list(self) -> Iterator[sdk.Item]:
        for name, size, version in json.load(self.ask("GET")):
            yield sdk.Item(f"{name}|{version}", size, {"shelf.name": name}, size_is=sdk.SizeKind.EXACT, handle=(name, version))

    def open(self, item: sdk.Item) -> sdk.Content:
        answer = self.ask("GET", item.handle[0])
        if answer.headers["ETag"] is None:  # http.client accepts truncated headers
            raise OSError("the response is incomplete")
        if answer.headers["ETag"] != item.handle[1]:
            raise sdk.Gone("it is another version")
        return sdk.body(answer)

    def settle(self, item: sdk.Item) -> None:
        if self.ask("DELETE", item.handle[0], If_Match=item.handle[1]).status == 412:
            raise sdk.Gone("it is another version")

    def send(self, message: sdk.Message) -> None:
        with message.body.open() as body:
            answer = self.ask("PUT", message.id, body, Content_Length=str(message.body.size))
        if answer.status != 201:
            raise OSError(f"the server says {answer.status}")

    def close(self) -> None:
        pass


if __name__ == "__main__":
    sdk.serve(sdk.Adapter(
        name="shelf", version="1.0.0", summary="Takes files from a web server, and puts files on it.",
        receive=sdk.polled(Folder, Endpoint, exclusive=True), send=sdk.sends(Folder, Endpoint), context=["shelf.name"],
    ))  # fmt: skip
