#!/usr/bin/env python3
"""Times /v1/engines beside /v1/status, for a small and a large fleet. Usage: engines_time.py DYNAPLAN LIVE_LOAD"""

import contextlib
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "program"))

from live_programs import decode_planner, until  # noqa: E402

ROUNDS = 30


def time_route(url: str) -> str:
    times = []
    for _ in range(ROUNDS):
        begun = time.perf_counter()
        with urllib.request.urlopen(url) as answer:
            size = len(answer.read())
        times.append(1000 * (time.perf_counter() - begun))
    return f"median {statistics.median(times):.1f} ms, least {min(times):.1f} ms, {size / 1000:.0f} kB"


def time_fleet(dynaplan: str, live_load: str, engines: int) -> None:
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        load = stack.enter_context(subprocess.Popen([live_load, "--engines", str(engines), "--rate", "5"],
                                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        stack.callback(load.terminate)
        assert load.stdout
        planner = decode_planner(dynaplan, folder, load.stdout.readline().split()[1], "--set", "advisory=true")
        stack.callback(planner.close)

        def measured() -> bool:
            listed = planner.call("GET", "/v1/engines")[1]["deployments"][0]["roles"]["decode"]["engines"]
            return sum(engine["speed"] is not None for engine in listed) == engines
        until(measured, "every engine has a speed")
        for path in ("/v1/status", "/v1/engines", "/v1/engines?passes"):
            print(f"{engines} engines, {path}: {time_route(planner.url + path)}")


if __name__ == "__main__":
    for count in (4, 1000):
        time_fleet(sys.argv[1], sys.argv[2], count)
