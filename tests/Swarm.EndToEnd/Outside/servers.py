"""Serves what is outside of a lab, in the network namespace of a test. Returns when all servers listen.

127.0.0.1:5000     a registry with the image `page`, which needs the login user:secret
127.0.0.53:53      a name server for which every name is 198.51.100.1
port 80            a web server, on all addresses

Each request to the registry is a line in the file that the argument names.
"""

import base64
import gzip
import hashlib
import io
import json
import os
import socket
import socketserver
import sys
import tarfile
import threading
from http.server import BaseHTTPRequestHandler

OCI = "application/vnd.oci.image."
LOGIN = "Basic " + base64.b64encode(b"user:secret").decode()


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def descriptor(kind, content):
    return {"mediaType": OCI + kind, "digest": digest(content), "size": len(content)}


def image():
    """Returns the content of the registry, by tag and by digest."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w", dereference=True) as tar:
        tar.add("/bin/busybox", "busybox")
        page = tarfile.TarInfo("index.html")
        page.size = 5
        tar.addfile(page, io.BytesIO(b"page\n"))
    layer = gzip.compress(archive.getvalue(), compresslevel=1)
    config = {
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine],
        "os": "linux",
        "config": {"Cmd": ["/busybox", "httpd", "-f"], "StopSignal": "SIGKILL"},
        "rootfs": {"type": "layers", "diff_ids": [digest(archive.getvalue())]},
    }
    config = json.dumps(config).encode()
    manifest = {
        "schemaVersion": 2,
        "config": descriptor("config.v1+json", config),
        "layers": [descriptor("layer.v1.tar+gzip", layer)],
    }
    manifest = json.dumps(manifest).encode()
    return {"": b"{}", "latest": manifest} | {digest(one): one for one in (layer, config, manifest)}


class Web(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(200, b"outside\n", {})

    def answer(self, status, content, headers):
        self.send_response(status)
        for name, value in (headers | {"Content-Length": len(content)}).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(content)

    def log_message(self, *_):
        pass


class Registry(Web):
    content = image()

    def do_GET(self):
        with open(sys.argv[1], "a", encoding="utf-8") as log:
            print(self.command, self.path, file=log)
        found = self.content.get(self.path.split("/")[-1])
        if self.headers["Authorization"] != LOGIN:
            self.answer(401, b"", {"WWW-Authenticate": 'Basic realm="test"'})
        elif found is None:
            self.answer(404, b'{"errors": [{"code": "MANIFEST_UNKNOWN"}]}', {})
        else:
            self.answer(200, found, {"Content-Type": OCI + "manifest.v1+json", "Docker-Content-Digest": digest(found)})

    def do_HEAD(self):
        self.do_GET()


class Names(socketserver.BaseRequestHandler):
    """RFC 1035, section 4.1."""

    def handle(self):
        query, server = self.request
        question = query[12 : query.index(0, 12) + 5]
        is_address = question[-4:-2] == b"\0\1"
        header = query[:2] + b"\x81\x80\0\1\0" + bytes([is_address]) + b"\0\0\0\0"
        record = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4" + socket.inet_aton("198.51.100.1")
        server.sendto(header + question + (record if is_address else b""), self.client_address)


servers = [
    socketserver.ThreadingTCPServer(("127.0.0.1", 5000), Registry),
    socketserver.ThreadingTCPServer(("0.0.0.0", 80), Web),
    socketserver.UDPServer(("127.0.0.53", 53), Names),
]
if os.fork() == 0:
    for one in servers:
        threading.Thread(target=one.serve_forever).start()
    threading.Event().wait()
