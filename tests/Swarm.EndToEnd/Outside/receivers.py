"""Stands in for Slack, Discord, ntfy and a watchdog on port 8000, and runs an Alertmanager that notifies it on port 9093.

Each message that it accepts becomes a line of KIND.log in the working directory. It ends when its standard input is closed.
"""

import base64
import json
import shutil
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import TCPServer

CONFIG = """
route: {receiver: mock, group_by: [alertname, cluster], group_wait: 1s, group_interval: 1s}
receivers: [{name: mock, webhook_configs: [{url: "http://ADDRESS:8000/alertmanager"}]}]
"""


class Receivers(BaseHTTPRequestHandler):
    def do_GET(self):
        self.accept("ping", self.path, is_valid=True)

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/slack/SECRET":
            text = body["blocks"][0]["text"]
            self.accept("slack", text["text"], text["type"] == "plain_text" and len(text["text"]) <= 3000)
        elif self.path == "/discord/SECRET?wait=true":
            self.accept("discord", body["content"], body["allowed_mentions"] == {"parse": []} and len(body["content"]) <= 2000)
        elif self.path == "/ntfy/":
            is_known = self.headers["Authorization"] == "Basic " + base64.b64encode(b":SECRET@").decode()
            self.accept("ntfy", body["message"], is_known and body["topic"] == "shop" and len(body["message"].encode()) <= 4096)
        elif self.path == "/alertmanager":
            alerts = (f"{alert['status']}: {alert['annotations']['summary']}" for alert in body["alerts"])
            self.accept("alertmanager", "; ".join(alerts), is_valid=True)
        else:
            self.send_response(307)
            self.send_header("Location", "/slack/SECRET")
            self.end_headers()

    def accept(self, kind, text, is_valid):
        if is_valid:
            with Path(f"{kind}.log").open("a") as log:
                print(time.strftime("%T"), *text.splitlines(), file=log)
        self.send_response(200 if is_valid else 400)
        self.end_headers()

    def log_request(self, *_):
        pass


address = sys.argv[1]
Path("alertmanager.yml").write_text(CONFIG.replace("ADDRESS", address))
threading.Thread(target=TCPServer((address, 8000), Receivers).serve_forever, daemon=True).start()
flags = ["--config.file=alertmanager.yml", "--storage.path=alertmanager", "--cluster.listen-address=", "--log.level=error"]

# Debian's build reads its templates from /usr/share, also if the package is only unpacked.
program = Path(shutil.which("prometheus-alertmanager")).resolve()
unpacked = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /usr/share && exec "$@"', program.parent.parent / "share"]
with subprocess.Popen([*unpacked, program, f"--web.listen-address={address}:9093", *flags]) as alertmanager:
    sys.stdin.read()
    alertmanager.terminate()
