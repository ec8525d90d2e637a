"""Labelled models on a FakeCluster whose planner can be restarted, and a run that stores every format."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import sys
import threading

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "program"))

import ledger_records  # noqa: E402
from fake_cluster import FakeCluster  # noqa: E402
from journal_text import segment_bytes  # noqa: E402
from planner import Planner  # noqa: E402
from programs import Program  # noqa: E402
from waiting import until  # noqa: E402

WAIT_S = float(os.environ.get("DYNAPLAN_TEST_WAIT_S", 300))  # only a fault reaches it
CHAT, CODE, GONE = "team-a_chat", "team-b_code", "team-b_gone"
BASELINE = "hpa 70% window 10m min 2"
CHAT_RATE, BATCH_REQUEST_S = 8, 0.8
PIN, FORGOTTEN_S = 4, 6 * 86_400  # of code
EVENT = "launch"  # of chat
EARLIER_HOURS = 26  # a saving and an earlier fleet each need a day
# All paths are relative, because the journals record them.
SETTINGS = {
    "environment": "kubernetes", "http.listen": "127.0.0.1:0", "journal.dir": "journal", "decisions.path": "decisions",
    "kubernetes.kubeconfig": "kubeconfig", "kubernetes.discover_namespaces": ["team-a", "team-b"], "traffic.discover_frontend": False,
    "scrape.interval_s": 1, "scrape.timeout_s": 10, "load_adjustment_interval": 2, "report_interval_hours": None, "gpu_price": 2.5,
    "kubernetes.whole_nodes": True, "max_gpu_budget": 12,
    "namespace_budgets": {"team-a": {"max_gpus": 6, "weight": 2}, "team-b": {"max_gpus": 6}}}
# What a log or a warning says of state that was not kept.
LOST = "starts empty|empty state|ignored|refitted|rebuilt|not kept: (?!nothing)"


class ReleaseFleet(contextlib.ExitStack):
    """`folder` is the planner's volume. `log` has the output of the newest run, also after it has ended."""

    call = Planner.call

    def __init__(self, folder: pathlib.Path, settings: dict):
        super().__init__()
        self.folder, self.settings, self.cluster = folder, dict(settings), self.enter_context(FakeCluster())
        self.dynaplan, self.program, self.url, self.workloads = None, None, "", {}
        self.cluster.write_kubeconfig(folder / "kubeconfig")

    def start(self, dynaplan: pathlib.Path) -> None:
        (self.folder / "planner.json").write_text(json.dumps(self.settings, indent=1) + "\n")
        self.dynaplan = dynaplan
        self.program = Program("env", "-C", self.folder, "POD_NAME=planner", "POD_NAMESPACE=home", dynaplan, "serve",
                               "--config=planner.json")
        self.callback(self.program.close)
        self.url = self.program.err.wait_for(r"starting dynaplan .*(http://[0-9.]+:[0-9]+)")

    def stop(self) -> None:
        assert self.program.stop() == 0, self.log[-8000:]

    @property
    def log(self) -> str:
        return self.program.err.text

    def wait_for(self, holds, what: str):
        return until(holds, lambda: f"{what}\n{self.log[-8000:]}", WAIT_S, every_s=0.5, alive=lambda: self.program.process.poll() is None)

    def get(self, path: str):
        return self.wait_for(lambda: (answer := self.call("GET", path))[0] == 200 and answer[1], f"{path} answers")

    def row(self, name: str) -> dict:
        return self.wait_for(lambda: next((row for row in self.get("/v1/status")["deployments"] if row["name"] == name), None),
                             f"{name} runs")

    def state(self, name: str) -> str | None:
        return next((model["state"] for model in self.get("/v1/status")["models"] if model["name"] == name), None)

    def metric(self, name: str, metric: str) -> float:
        """Of the role decode, if the metric has roles."""
        found = re.search(rf'(?m)^dynaplan_{metric}(?:\{{(?!.*role="prefill").*\}})? (\S+)', self.get(f"/deployments/{name}/metrics"))
        return float(found[1]) if found else 0.0

    def decisions(self, name: str) -> list[dict]:
        """Oldest first."""
        return sorted(self.get(f"/deployments/{name}/v1/decisions")["decisions"], key=lambda one: one["decision_id"])

    def schedules(self, name: str) -> dict[str, dict]:
        return {one["name"]: one for one in self.get(f"/deployments/{name}/v1/schedules")["schedules"]}

    def wait_ticks(self, name: str, ticks: int) -> None:
        first = self.metric(name, "load_ticks_total")
        self.wait_for(lambda: self.metric(name, "load_ticks_total") >= first + ticks, f"{name} has had {ticks} ticks")

    def run(self, *words, dynaplan: pathlib.Path | None = None, check: bool = True) -> subprocess.CompletedProcess:
        done = subprocess.run([dynaplan or self.dynaplan, *map(str, words)], cwd=self.folder, capture_output=True, text=True,
                              timeout=WAIT_S)
        assert not check or done.returncode == 0, f"{words}: exit code {done.returncode}\n{done.stdout[-2000:]}{done.stderr}"
        return done

    def query(self, *words, dynaplan: pathlib.Path | None = None) -> dict:
        return json.loads(self.run(*words, "--json", dynaplan=dynaplan).stdout)

    def segments(self, name: str) -> list[pathlib.Path]:
        return sorted((self.folder / "journal" / name).glob("*.journal"))

    def recorded_ticks(self, name: str, segment: int = -1) -> list[dict]:
        """The `diagnostics` effects of a segment, by default of the newest."""
        text = segment_bytes(self.segments(name)[segment])
        return [json.loads(line) for line in re.findall(rb'\{"t":[^,]+,"effect":"diagnostics".*', text)]

    @contextlib.contextmanager
    def dispatching(self, **report: float):
        """A dispatcher for chat that fills its lease. Its requests reach the engines as a higher rate."""
        done, serving = threading.Event(), self.workloads[CHAT].serving

        def dispatch() -> None:
            in_flight = 0
            while not done.wait(1):
                with contextlib.suppress(OSError, http.client.HTTPException):
                    code, lease = self.call("POST", f"/deployments/{CHAT}/v1/batch/lease",
                                            {"dispatcher": "nightly", "in_flight": in_flight, "isl": 200, "osl": 40} | report)
                    in_flight = min(lease["limit"], 8) if code == 200 else 0
                serving.rate = CHAT_RATE + in_flight / BATCH_REQUEST_S
            serving.rate = CHAT_RATE

        thread = threading.Thread(target=dispatch)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()


def backlog_blocks(folder: pathlib.Path) -> list[bytes]:
    """The records of version 2 in the load history of chat."""
    ring, size = (folder / "journal" / f"{CHAT}.load").read_bytes(), ledger_records.RECORD
    return [ring[at:at + size] for at in range(0, len(ring), size) if ring.startswith(b"DPLH\2\0", at)]


def write_earlier_day(stem: pathlib.Path, replicas: int, advisory: bool) -> None:
    """A ledger and a load history that end before this hour, in the formats of 0.5.0."""
    hours = range(ledger_records.this_hour() - EARLIER_HOURS, ledger_records.this_hour())
    ledger = {hour: ledger_records.record(hour, replicas, 1, levels=int(not advisory)) for hour in hours}
    load = {block: ledger_records.block(block, replicas, 0.6, int(advisory)) for block in range(12 * hours.start, 12 * hours.stop)}
    ledger_records.write(stem.with_suffix(".ledger"), ledger)
    ledger_records.write(stem.with_suffix(".load"), load, ledger_records.BLOCKS)


def begin(fleet: ReleaseFleet, dynaplan: pathlib.Path, **annotations: object) -> None:
    """Scales three models, and removes one. Chat has a stated baseline and `annotations`. Code had 5 fixed replicas for a day."""
    write_earlier_day(fleet.folder / "journal" / CHAT, 1, advisory=False)
    write_earlier_day(fleet.folder / "journal" / CODE, 5, advisory=True)
    for node in "n1", "n2":
        fleet.cluster.add_node(node)
    fleet.cluster.add_pod("ml", "job", 2, "n1")
    add = fleet.cluster.add_model
    fleet.workloads = {CHAT: add("team-a", "chat", CHAT_RATE, baseline=BASELINE, max_endpoint=3, **annotations),
                       CODE: add("team-b", "code", 30, max_endpoint=PIN), GONE: add("team-b", "gone", 3)}
    fleet.start(dynaplan)
    fleet.wait_for(lambda: fleet.workloads[CODE].replicas > 1, "code has grown")
    fleet.wait_for(lambda: fleet.row(CHAT)["batch"]["spare"], "chat has spare capacity")
    fleet.wait_for((fleet.folder / "journal/.retention" / f"{GONE}.known").exists, "the retention knows gone")
    fleet.workloads[GONE].label("false")
    fleet.wait_for(lambda: fleet.state(GONE) == "removed", "gone is removed")


def use_new_features(fleet: ReleaseFleet) -> None:
    """Gives chat batch work and an event, and code a spare replica, a forgotten period and a pin. Ends with a stopped planner.

    After the restart, the newest checkpoints have all that, and batch events follow that of chat."""
    def has_lease() -> bool:
        return any(one["granted"] for one in fleet.row(CHAT)["batch"]["dispatchers"])

    fleet.run("control", "--deployment", CHAT, "--add-schedule", EVENT, "begin=2099-03-01T18:00Z", "duration_s=7200", "min_endpoint=3",
              "--url", fleet.url)
    code = fleet.workloads[CODE].serving
    usual, code.rate = code.rate, 1
    fleet.wait_for(lambda: fleet.row(CODE)["roles"]["decode"].get("spare"), "code has a spare replica")
    fleet.wait_ticks(CODE, 2)
    code.rate = usual
    with fleet.dispatching(backlog=400_000, deadline_in_s=3600):
        fleet.wait_for(lambda: "batch_deadline" in [one["reason"] for one in fleet.decisions(CHAT)], "the backlog gets replicas")
        fleet.wait_for(lambda: backlog_blocks(fleet.folder), "the load history has the backlog")
        fleet.wait_for(lambda: fleet.query("usage", "--journal", "journal")["total"]["batch_tokens"], "the ledger has batch work")
        fleet.run("forget", CODE, "--next", f"{FORGOTTEN_S}s", "--url", fleet.url)
        fleet.run("pause", CODE, "--replicas", PIN, "--url", fleet.url)
        for name, replicas in (CHAT, 3), (CODE, PIN):
            fleet.wait_for(lambda: fleet.row(name)["roles"]["decode"]["ready"] == replicas and fleet.metric(name, "startup_seconds"),
                           f"{name} has {replicas} replicas")
        fleet.wait_ticks(CHAT, 10)
        fleet.stop()
        fleet.start(fleet.dynaplan)
        fleet.wait_for((fleet.folder / "journal/.retention" / f"{GONE}.removed").exists, "the wait for the deletion of gone begins")
        fleet.wait_ticks(CHAT, 5)
        fleet.wait_for(has_lease, "the dispatcher has a lease again")
        fleet.stop()
