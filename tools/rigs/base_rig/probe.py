"""Reading local HTTP pages, and waiting."""

import time
from collections.abc import Callable
from http.client import HTTPConnection, HTTPException


def call(method: str, port: int, path: str, body: str | None = None) -> tuple[int, str]:
    """Returns the status and the text of the answer. The status is 0 if there is none."""
    connection = HTTPConnection("127.0.0.1", port, timeout=30)
    try:
        connection.request(method, path, body, {"Content-Type": "application/json"} if body else {})
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, HTTPException) as error:
        return 0, str(error)
    finally:
        connection.close()


def get(port: int, path: str) -> str:
    """Returns the page, or an empty string if there is no good answer."""
    status, text = call("GET", port, path)
    return text if status == 200 else ""


def wait_for(condition: Callable[[], object], limit_s: float) -> bool:
    deadline = time.monotonic() + limit_s
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.5)
    return True


def require(what: str, condition: Callable[[], object], limit_s: float = 180) -> None:
    if not wait_for(condition, limit_s):
        raise TimeoutError(f"waited {limit_s} s for {what}")


def series(page: str, name: str) -> dict[str, float]:
    """The samples of one metric on a Prometheus page, by their label text."""
    samples = (line.rpartition(" ") for line in page.splitlines() if line.startswith((name + "{", name + " ")))
    return {key.removeprefix(name): float(value) for key, _, value in samples}
