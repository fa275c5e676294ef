"""An ordinary test, and two that ask for a fault."""
import contextlib
import os
import subprocess
import urllib.request
from collections.abc import Iterator


@contextlib.contextmanager
def fault(*words: str) -> Iterator[None]:
    """Applies a fault to the selected lab. Leaving the block closes the command's input, which ends the fault."""
    with subprocess.Popen(["swarm", "chaos", "fault", *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as command:
        assert command.stdout and command.stdout.readline(), "the fault did not begin"
        yield
    assert command.returncode == 0, "the fault has lapsed, or did not end"


def page() -> str:
    with urllib.request.urlopen(f"http://127.0.0.1:{os.environ.get('WEB_PORT', '8080')}/cgi-bin/page", timeout=5) as response:
        return str(response.read().decode().strip())


def test_page_has_an_offer() -> None:
    assert page() == "page offer"


def test_page_appears_while_ads_is_cut_off() -> None:
    with fault("cut", "ads", "to=web"):
        assert page() == "page"
    assert page() == "page offer"


def test_page_appears_while_ads_is_down() -> None:
    with fault("stop", "ads"):
        assert page() == "page"
