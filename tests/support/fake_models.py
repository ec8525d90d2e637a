"""One planner for several models of stand-in vLLM engines, with a scheduler that starts and stops them."""

import contextlib
import http.client
import json
import pathlib
import subprocess
import sys
import threading

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "program"))

from fake_vllm import FakeVllm  # noqa: E402
from live_programs import BOUND_S, Planner, until  # noqa: E402

QUICK = {"scrape.interval_s": 0.2, "load_adjustment_interval": 1, "policy.engine_silent_s": 2, "scale_down_window_s": 2}


class Fleet:
    """The engines of one model, which share its requests."""

    def __init__(self, file: pathlib.Path, rate: float, replicas: int):
        self.file, self.rate, self.engines, self.all = file, rate, [], []
        self.scale(replicas)

    def scale(self, replicas: int) -> None:
        while len(self.engines) < replicas:
            self.all.append(FakeVllm(seed=len(self.all)))
            self.engines.append(self.all[-1])
        del self.engines[replicas:]
        self.set_rate(self.rate)
        self.file.with_suffix(".new").write_text("".join(f"{engine.url}\n" for engine in self.engines))
        self.file.with_suffix(".new").replace(self.file)

    def set_rate(self, rate: float) -> None:
        self.rate = rate
        for engine in self.all:
            engine.rate = rate / len(self.engines) if engine in self.engines else 0


class Models(contextlib.ExitStack):
    """`rates` has the requests per second of each model. A model named "" runs without `deployments`."""

    def __init__(self, dynaplan, folder: pathlib.Path, rates: dict[str, float], settings: dict, replicas: int = 1):
        super().__init__()
        self.dynaplan, self.folder, self.config, self.planner = dynaplan, folder, folder / "planner.json", None
        self.fleets = {name: Fleet(folder / f"{name}-engines.txt", rate, replicas) for name, rate in rates.items()}
        self.callback(lambda: [engine.close() for fleet in self.fleets.values() for engine in fleet.all])
        self.settings = {"mode": "agg", "ttft": 500, "itl": 50, "decode_engine_num_gpu": 1, "http.listen": "127.0.0.1:0",
                         "decisions.path": f"{folder}/decisions", "journal.dir": f"{folder}/journal", "report_interval_hours": None}
        self.configure(settings)
        self.done = threading.Event()
        scheduler = threading.Thread(target=self.schedule)
        scheduler.start()
        self.callback(lambda: (self.done.set(), scheduler.join()))

    def configure(self, settings: dict, own: dict | None = None) -> None:
        """`own` has the settings of single entries, by name."""
        self.settings |= settings
        entries = [{"name": name, "scrape.targets": [{"file": str(fleet.file)}]} | (own or {}).get(name, {})
                   for name, fleet in self.fleets.items()]
        rest = {"scrape.targets": entries[0]["scrape.targets"]} if "" in self.fleets else {"deployments": entries}
        self.write(json.dumps(self.settings | rest))

    def write(self, text: str) -> None:
        self.config.with_suffix(".new").write_text(text)
        self.config.with_suffix(".new").replace(self.config)

    def serve(self, *flags, scheduled: bool = True) -> Planner:
        planner = Planner(self.dynaplan, "serve", "--config", self.config, *flags)
        self.callback(planner.close)
        if scheduled:
            self.planner = planner
        return planner

    def schedule(self) -> None:
        while not self.done.wait(0.2):
            for name in filter(self.polls, self.fleets) if (planner := self.planner) else ():
                below = f"/deployments/{name}" if name else ""
                with contextlib.suppress(OSError, http.client.HTTPException):
                    code, decision = planner.call("GET", f"{below}/v1/decisions/open")
                    if code == 200 and (answer := self.carry_out(name, decision)):
                        planner.call("POST", f"{below}/v1/decisions/{decision['decision_id']}/{answer}")

    def polls(self, name: str) -> bool:
        """Whether the scheduler asks for this model's decisions."""
        return True

    def carry_out(self, name: str, decision: dict) -> str | None:
        """Returns the scheduler's answer: "complete", "fail" or none."""
        self.fleets[name].scale(decision["decode"])
        return "complete"

    def run(self, *words, code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run([self.dynaplan, *words, "--url", self.planner.url], capture_output=True, text=True, timeout=BOUND_S)
        assert done.returncode == code, f"{words}: exit code {done.returncode}\n{done.stdout}{done.stderr}"
        return done

    def rows(self) -> dict[str, dict]:
        return {row["name"]: row for row in self.planner.call("GET", "/v1/status")[1]["deployments"]}

    def wait_measured(self) -> None:
        until(lambda: all(row["attainment"] is not None and row["roles"]["decode"]["load"] and row["leader"]
                          for row in self.rows().values()), "every model is measured")
