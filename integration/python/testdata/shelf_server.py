"""A web server with two folders, in and out: PUT creates a file atomically, DELETE removes the named version."""

import http.server
import json
import os
import pathlib
import sys
import urllib.parse

ROOT = pathlib.Path(os.environ["DIR"])


def tag(path: pathlib.Path) -> str:
    at = path.stat()
    return f"{at.st_size}-{at.st_mtime_ns}"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def path_of(self) -> pathlib.Path:
        return ROOT / urllib.parse.unquote(self.path).lstrip("/")

    def answer(self, status: int, content: bytes = b"", version: str = "") -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("ETag", version)
        self.end_headers()
        self.wfile.write(content)

    def do_GET(self) -> None:
        path = self.path_of()
        if path.is_dir():
            files = [p for p in path.iterdir() if not p.name.startswith(".")]
            return self.answer(200, json.dumps([[p.name, p.stat().st_size, tag(p)] for p in files]).encode())
        if not path.exists():
            return self.answer(404)
        self.answer(200, path.read_bytes(), tag(path))

    def do_PUT(self) -> None:
        content = self.rfile.read(int(self.headers["Content-Length"]))
        if len(content) < int(self.headers["Content-Length"]):
            return
        path = self.path_of()
        temporary = path.with_name(f".{path.name}.{id(self)}")
        temporary.write_bytes(content)
        temporary.rename(path)
        self.answer(201)

    def do_DELETE(self) -> None:
        path = self.path_of()
        if not path.exists() or tag(path) != self.headers["If-Match"]:
            return self.answer(412)
        path.unlink()
        self.answer(204)

    def log_message(self, *args: object) -> None:
        pass


for folder in ("in", "out"):
    (ROOT / folder).mkdir(exist_ok=True)
http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
