"""Runs operations.txt on two daemons, and compares exit statuses, output and events. Errors may differ in their words."""

import json
import os
import random
import re
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).parent
IDS = re.compile(r"\b([0-9a-f]{64}|[0-9a-z]{25})\b")
RESET = """
docker ps -aq | xargs -r docker rm -fv
docker service ls -q | xargs -r docker service rm
docker secret ls -q | xargs -r docker secret rm
docker volume prune -af; docker network rm -f front rear; docker rmi -f shop shop:2 team/shop; docker image prune -f
"""


def lines_of(name):
    return [line for line in (HERE / name).read_text().splitlines() if line and not line.startswith("#")]


def operations(seed):
    choice = random.Random(seed).choice
    lines = lines_of("operations.txt")
    words = dict(line.split(" = ", 1) for line in lines if re.match(r"\w+ = ", line))
    templates = [line for line in lines if line.split()[0] not in words]

    def expand(text):
        return re.sub(r"<(\w+)>", lambda word: expand(choice(words[word[1]].split(" ¦ "))), text)

    while True:
        yield expand(choice(templates)), choice([False, True])


def known_differences():
    """Returns the patterns of known.txt, each of which must quote the manual."""
    manual = "".join(page.read_text() for page in (HERE / "../../docs/compatibility").glob("*.md"))
    entries = [line.split(" ¦ ") for line in lines_of("known.txt")]
    for quote, _ in entries:
        if quote not in manual:
            sys.exit(f"docs/compatibility does not say: {quote}")
    return re.compile("|".join(pattern for _, pattern in entries), re.DOTALL)


def events(host, since):
    """Returns each event since that time once. Their order and their number depend on timing."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(60)
        connection.connect(host.removeprefix("unix://"))
        connection.sendall(f"GET /events?since={since:.9f}&until={time.time():.9f} HTTP/1.0\r\n\r\n".encode())
        text = connection.makefile().read().split("\n\n", 1)[1]
    local = [event for event in map(json.loads, text.splitlines()) if event["scope"] == "local"]
    return {f"{event['Type']} {event['Action'].split(':')[0]}" for event in local}


def run(script, host, client_folder):
    path = os.pathsep.join(filter(None, [client_folder, os.environ["PATH"]]))
    environment = {**os.environ, "DOCKER_HOST": host, "PATH": path}
    done = subprocess.run(["bash", "-c", script], env=environment, input=b"", capture_output=True, timeout=120, check=False)
    output = IDS.sub("ID", done.stdout.decode("latin-1"))
    return f"status {done.returncode}, output {output!r}", done.stderr.decode(errors="replace").split("\n")[0]


def compare(script, hosts, clients, pool, known):
    """Returns a report if the daemons differ, and whether their answers are the same."""
    since = time.time()
    theirs, ours = pool.map(run, [script] * 2, hosts, clients)
    report = f"{script}\n  Docker: {' '.join(theirs)}\n  Swarm: {' '.join(ours)}"
    if theirs[0] != ours[0]:
        return report, False

    # An event may follow the answer to its request, so a difference counts only if it lasts.
    deadline = time.monotonic() + 5
    while True:
        theirs, ours = (events(host, since) for host in hosts)
        if theirs == ours:
            return None, True
        text = f"{report}\n  events of Docker alone: {sorted(theirs - ours)}, of Swarm alone: {sorted(ours - theirs)}"
        if known.search(text) or time.monotonic() > deadline:
            return text, True
        time.sleep(0.05)


def main(docker, swarm, own_client, steps, seed):
    known, hosts = known_differences(), [docker, swarm]
    listed = unlisted = 0
    with ThreadPoolExecutor() as pool:
        for step, (script, uses_own_client) in zip(range(int(steps)), operations(int(seed))):
            report, is_same = compare(script, hosts, ["", os.path.dirname(own_client) if uses_own_client else ""], pool, known)
            if report and known.search(report):
                listed += 1
            elif report:
                unlisted += 1
                print(f"step {step}, {'our' if uses_own_client else 'their'} client: {report}", flush=True)
            if not is_same:
                # The states may differ now, and every later step would repeat that.
                list(pool.map(run, [RESET] * 2, hosts, [""] * 2))
    print(f"{steps} steps: {listed} known differences, {unlisted} others")
    return unlisted > 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
