"""A real, headless Chromium, driven over its own pipe (DevTools protocol): nothing but the browser is needed.

Everything that the page complains about is collected: errors of scripts, messages of the console, refusals of its policy.
"""

import base64
import fcntl
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from typing import Any

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("support", "lint")]

import case_runner  # noqa: E402
from waiting import until  # noqa: E402

# The first one takes half the processor time of a whole browser.
NAMES = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")
LIMIT_S = 60.0
LAUNCH = "import os, sys; os.dup2(int(sys.argv[1]), 3); os.dup2(int(sys.argv[2]), 4); os.execvp(sys.argv[3], sys.argv[3:])"


def find_browser() -> str | None:
    return next((path for name in NAMES if (path := shutil.which(name))), None)


def run_with_browser() -> None:
    """Runs the cases of the main module. Without a browser they are skipped, or fail in CI."""
    if not find_browser():
        print(f"no browser is installed, none of {', '.join(NAMES)}: run ./tools/setup")
        sys.exit(1 if os.environ.get("CI") == "true" else 77)
    case_runner.run()


class PageLeft(AssertionError):
    """The browser went to another page before it answered."""


class Browser:
    """One window of a given size. Use it in a with statement."""

    def __init__(self, width: int = 1366, height: int = 768):
        self.size = width, height
        self.complaints: list[str] = []
        self.sent = 0
        self.answers: dict[int, dict] = {}
        self.rest = b""

    def __enter__(self) -> "Browser":
        self.profile = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        down_read, down_write = os.pipe()  # the browser reads from 3 and writes to 4
        up_read, up_write = os.pipe()
        # High numbers, so that a new process can put them where they belong without treading on one of them.
        down, up = (fcntl.fcntl(end, fcntl.F_DUPFD, 10) for end in (down_read, up_write))
        command = [find_browser(), "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars",
                   "--no-first-run", "--disable-background-networking", "--remote-debugging-pipe", f"--user-data-dir={self.profile.name}",
                   "about:blank"]
        self.process = subprocess.Popen([sys.executable, "-c", LAUNCH, str(down), str(up), *command], pass_fds=(down, up),
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        for end in (down_read, up_write, down, up):
            os.close(end)
        self.down, self.up = os.fdopen(down_write, "wb", buffering=0), up_read
        self.session = None
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")
        self.resize(*self.size)
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        try:
            self.process.wait(timeout=10)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.down.close()
        os.close(self.up)
        self.profile.cleanup()

    def call(self, method: str, **parameters: Any) -> dict:
        self.sent += 1
        message = {"id": self.sent, "method": method, "params": parameters}
        if self.session:
            message["sessionId"] = self.session
        self.down.write(json.dumps(message).encode() + b"\0")
        while self.sent not in self.answers:
            self._read()
        answer = self.answers.pop(self.sent)
        if "error" in answer:
            has_left = re.search("navigated|context was destroyed|Cannot find (default execution )?context", answer["error"]["message"])
            raise (PageLeft if has_left else AssertionError)(f"{method}: {answer['error']}")
        return answer["result"]

    def _read(self) -> None:
        piece = os.read(self.up, 1 << 20)
        if not piece:
            raise AssertionError("the browser ended")
        *messages, self.rest = (self.rest + piece).split(b"\0")
        for message in map(json.loads, messages):
            if "id" in message:
                self.answers[message["id"]] = message
            else:
                self._note(message["method"], message["params"])

    def _note(self, method: str, parameters: dict) -> None:
        if method == "Runtime.exceptionThrown":
            details = parameters["exceptionDetails"]
            self.complaints.append(details.get("exception", {}).get("description", details["text"]))
        elif method == "Runtime.consoleAPICalled" and parameters["type"] in ("error", "warning", "assert"):
            self.complaints.append(" ".join(str(a.get("value", a.get("description"))) for a in parameters["args"]))
        elif method == "Log.entryAdded" and parameters["entry"]["level"] in ("error", "warning"):
            self.complaints.append(parameters["entry"]["text"])

    def open(self, path: pathlib.Path) -> None:
        self.visit(path.resolve().as_uri())

    def visit(self, url: str) -> None:
        self.call("Page.navigate", url=url)
        self.wait_for("document.readyState === 'complete' && location.href !== 'about:blank'")

    def ask(self, expression: str) -> Any:
        answer = self.call("Runtime.evaluate", expression=expression, returnByValue=True, awaitPromise=True)
        if "exceptionDetails" in answer:
            raise AssertionError(f"{expression}: {answer['exceptionDetails']}")
        return answer["result"].get("value")

    def wait_for(self, expression: str, what: Callable[[Any], bool] = bool) -> Any:
        """What the expression says as soon as that is true."""
        value = None

        def holds() -> bool:
            nonlocal value
            try:
                value = self.ask(expression)
            except PageLeft:
                return False
            return what(value)
        until(holds, lambda: f"{expression} is still {value!r}", LIMIT_S)
        return value

    def resize(self, width: int, height: int) -> None:
        self.size = width, height
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def point_at(self, x: float, y: float) -> None:
        self.call("Input.dispatchMouseEvent", type="mouseMoved", x=x, y=y)

    def drag(self, x: float, y: float, to_x: float) -> None:
        for kind, at in (("mousePressed", x), ("mouseMoved", (x + to_x) / 2), ("mouseMoved", to_x), ("mouseReleased", to_x)):
            self.call("Input.dispatchMouseEvent", type=kind, x=at, y=y, button="left", buttons=0 if kind == "mouseReleased" else 1, clickCount=1)

    def press(self, key: str) -> None:
        """Tab, Enter, or a letter."""
        text = {"Tab": "", "Enter": "\r"}.get(key, key)
        code = {"Tab": 9, "Enter": 13}.get(key, ord(key[0]))
        self.call("Input.dispatchKeyEvent", type="keyDown", key=key, text=text, windowsVirtualKeyCode=code)
        self.call("Input.dispatchKeyEvent", type="keyUp", key=key, windowsVirtualKeyCode=code)

    def prefer(self, look: str) -> None:
        """"light" or "dark", as the system would say."""
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": look}])

    def unfold(self) -> None:
        self.ask("document.querySelectorAll('details.fold').forEach((fold) => { fold.open = true; })")

    def draw_all(self) -> dict[str, str]:
        """Unfolds all panels, and waits for them without scrolling. Returns "yes" for each drawn one and "unknown" for each without data."""
        self.unfold()
        states = "Object.fromEntries([...document.querySelectorAll('.chart')].map((c) => [c.parentNode.id, c.dataset.drawn || '']))"
        return self.wait_for(states, lambda drawn: bool(drawn) and all(drawn.values()))

    def text(self, selector: str) -> str:
        return self.ask(f"document.querySelector({json.dumps(selector)}).innerText")

    def on_first_screen(self, selector: str) -> bool:
        box = self.ask(f"document.querySelector({json.dumps(selector)}).getBoundingClientRect().toJSON()")
        return box["height"] > 0 and box["bottom"] + self.ask("scrollY") <= self.size[1]

    def picture(self, path: pathlib.Path, whole_page: bool = False) -> None:
        """Of the window, or of the whole page."""
        options: dict = {"format": "png"}
        if whole_page:
            height = self.ask("document.documentElement.scrollHeight")
            options |= {"captureBeyondViewport": True, "clip": {"x": 0, "y": 0, "width": self.size[0], "height": height, "scale": 1}}
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(base64.b64decode(self.call("Page.captureScreenshot", **options)["data"]))
