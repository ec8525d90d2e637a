"""Connects `dynaplan step` to the scaling hook of Dynamo's offline replay."""

import json
import subprocess
from collections import defaultdict
from typing import IO, Any

FLUSH_MS = 250.0  # simulated time between exchanges with the planner
MAX_BATCH = 1000  # lines; their answers must fit the pipe
# A template is much faster than json.dumps, and a run has millions of passes.
FPM = (
    '{"t":%.4f,"event":"fpm","role":"%s","fpm":{"version":1,"worker_id":"%s%d","dp_rank":%d,"counter_id":%d,"wall_time":%.6f,'
    '"scheduled_requests":{"num_prefill_requests":%d,"sum_prefill_tokens":%d,"var_prefill_length":%.1f,"sum_prefill_kv_tokens":%d,'
    '"num_decode_requests":%d,"sum_decode_kv_tokens":%d,"var_decode_kv_tokens":%.1f},'
    '"queued_requests":{"num_prefill_requests":%d,"sum_prefill_tokens":%d,"var_prefill_length":%.1f,'
    '"num_decode_requests":%d,"sum_decode_kv_tokens":%d,"var_decode_kv_tokens":%.1f}}}\n'
)
TRACE_LINE = '{"event":{"schema":"dynamo.fpm.trace.v1","observed_at_unix_ms":%d,%s}\n'
TRACE_STRIDE = 7  # an FPM trace gets every 7th pass of each rank, which keeps it small
# Each mean of a traffic window, with the count that weights it.
MEANS = {
    "isl": ("avg_isl", "shape_count"),
    "osl": ("avg_osl", "shape_count"),
    "ttft_ms": ("avg_ttft_ms", "ttft_count"),
    "itl_ms": ("avg_itl_ms", "itl_count"),
    "kv_hit_rate": ("avg_kv_hit_rate", "hit_rate_count"),
    "accept_length": ("avg_accept_length", "accept_length_forward_count"),
}


class Traffic:
    """The frontend's totals since the planner last asked."""

    def __init__(self) -> None:
        self.sums: dict[str, float] = defaultdict(float)
        self.weights: dict[str, float] = defaultdict(float)
        self.requests = 0

    def add(self, window: dict[str, Any]) -> None:
        self.requests += window["num_req"]
        for name, (mean, count) in MEANS.items():
            if window[count] and window[mean] is not None:
                self.sums[name] += window[mean] * window[count]
                self.weights[name] += window[count]

    def reading(self) -> dict[str, float]:
        means = {name: self.sums[name] / weight for name, weight in self.weights.items()}
        return {"num_req": self.requests, **means}


class Bridge:
    """A scaling policy for the replay. Decisions are acknowledged at once, as on Kubernetes.

    The replay hands over only each rank's latest pass, so the bridge ticks faster than the shortest pass.
    """

    def __init__(self, command: list[str], roles: list[str], ranks: int, capabilities: dict[str, int], log: IO[str],
                 trace: IO[str]) -> None:
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1 << 20)
        self.roles, self.ranks, self.capabilities, self.log, self.trace = roles, ranks, capabilities, log, trace
        self.lines: list[str] = []
        self.counters: dict[tuple[str, int, int], int] = defaultdict(int)
        self.fleet: dict[str, tuple[frozenset[int], int]] = {role: (frozenset(), -1) for role in roles}
        self.targets: dict[str, int] = {}
        self.traffic = Traffic()
        self.all_traffic = Traffic()
        self.shortest_ms = float("inf")
        self.flush_at_ms = 0.0
        self.prefill_tokens = 0  # seen in FPMs; shows whether passes were missed
        self.decisions = 0

    def initial_tick_ms(self) -> float:
        return 0.0

    def on_tick(self, state: dict[str, Any]) -> dict[str, Any]:
        now_ms = state["now_ms"]
        t = now_ms / 1000
        due = now_ms >= self.flush_at_ms or len(self.lines) > MAX_BATCH
        if due:
            self._describe_fleet(round(t, 4), state)
        for role in self.roles:
            for fpm in state[role + "_fpm_snapshots"]:
                if fpm["worker_id"] in self.fleet[role][0]:
                    self._add_pass(t, role, fpm)
        window = state["traffic"]
        if window["num_req"] or window["shape_count"] or window["ttft_count"] or window["hit_rate_count"]:
            self.traffic.add(window)
            self.all_traffic.add(window)
        if due:
            self.flush_at_ms = now_ms + FLUSH_MS
            self._send(round(t, 4), "tick")
            while self.lines:
                self._exchange(round(t, 4))
        targets, self.targets = self.targets, {}
        # The shortest pass is known only after the first minute.
        step_ms = 2.0 if now_ms < 60_000 else min(max(0.9 * self.shortest_ms, 2.0), 20.0)
        return {"target_prefill": targets.get("prefill"), "target_decode": targets.get("decode"),
                "next_tick_ms": now_ms + round(step_ms, 1)}

    def close(self) -> None:
        self.process.communicate()

    def _send(self, t: float, event: str, **members: Any) -> None:
        self.lines.append(json.dumps({"t": t, "event": event, **members}) + "\n")

    def _describe_fleet(self, t: float, state: dict[str, Any]) -> None:
        for role in self.roles:
            ready = frozenset(state[f"active_{role}_ids"]) - frozenset(state[f"draining_{role}_ids"])
            expected = len(ready) + len(state[f"starting_{role}_ids"])
            before = self.fleet[role]
            if (ready, expected) == before:
                continue
            for worker in sorted(ready - before[0]):
                for rank in range(self.ranks):
                    self._send(t, "engine_joined", role=role, worker_id=f"{role[0]}{worker}", dp_rank=rank,
                               capabilities=self.capabilities)
            for worker in sorted(before[0] - ready):
                self._send(t, "engine_left", role=role, worker_id=f"{role[0]}{worker}", all_ranks=True)
            self._send(t, "inventory", role=role, ready=len(ready), expected=expected)
            self.fleet[role] = (ready, expected)
        if t == 0:
            self._send(t, "discovery", complete=True)

    def _add_pass(self, t: float, role: str, f: dict[str, Any]) -> None:
        key = (role, f["worker_id"], f["dp_rank"])
        self.counters[key] += 1
        if 0 < f["wall_time"] * 1000 < self.shortest_ms:
            self.shortest_ms = f["wall_time"] * 1000
        self.prefill_tokens += f["sum_prefill_tokens"]
        self.lines.append(FPM % (
            t, role, role[0], f["worker_id"], f["dp_rank"], self.counters[key], f["wall_time"],
            f["num_prefill_requests"], f["sum_prefill_tokens"], f["var_prefill_length"], f["sum_prefill_kv_tokens"],
            f["num_decode_requests"], f["sum_decode_kv_tokens"], f["var_decode_kv_tokens"],
            f["num_queued_prefill"], f["sum_queued_prefill_tokens"], f["var_queued_prefill_length"],
            f["num_queued_decode"], f["sum_queued_decode_kv_tokens"], f["var_queued_decode_kv_tokens"]))
        if self.counters[key] % TRACE_STRIDE == 0:
            self.trace.write(TRACE_LINE % (1000 * t, self.lines[-1][self.lines[-1].index('"fpm":{'):-1]))

    def _exchange(self, t: float) -> None:
        assert self.process.stdin and self.process.stdout
        batch, self.lines = self.lines, []
        self.process.stdin.write("".join(batch))
        self.process.stdin.flush()
        unanswered = len(batch)
        while unanswered:
            line = self.process.stdout.readline()
            if line.endswith('"effect":"done"}\n'):
                unanswered -= 1
            elif not line:
                raise RuntimeError("dynaplan step exited early; see its message above")
            elif '"effect":"wake_at"' not in line:
                self._apply(t, json.loads(line))
                self.log.write(line)

    def _apply(self, t: float, effect: dict[str, Any]) -> None:
        if effect["effect"] == "error":
            raise RuntimeError(effect["message"])
        if effect["effect"] == "traffic_wanted":
            self._send(t, "traffic", window_s=effect["window_s"], **self.traffic.reading())
            self.traffic = Traffic()
        elif effect["effect"] == "scale_to" and "decision_id" in effect:
            self.targets.update({role: effect[role] for role in self.roles if effect[role] is not None})
            self.decisions += 1
            self._send(t, "outcome", decision_id=effect["decision_id"], outcome="acknowledged")
