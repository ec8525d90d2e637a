"""The engines, loads and fleets on which accuracy.py judges estimate."""

import csv
import functools
import math
import pathlib
import random
from typing import NamedTuple

DAY_S, LINE_S, RATE_S = 86_400, 30, 600


class Profile(NamedTuple):
    """A pass takes the fixed time, and more for each prompt token, request and KV token. A large batch reads all experts."""

    fixed_ms: float
    prompt_us: float
    request_ms: float
    kv_ns: float
    gpus: int
    isl: int
    osl: int
    kv_tokens: int = 400_000
    slots: int = 256
    experts_ms: float = 0
    hit_rate: float = 0
    isl_sigma: float = 0.6

    def flags(self) -> list[str]:
        times = (self.fixed_ms / 1e3, self.prompt_us / 1e6, self.request_ms / 1e3, self.kv_ns / 1e9, self.experts_ms / 1e3)
        return ["--pass", *map(str, times), f"--slots={self.slots}", f"--kv={self.kv_tokens}", f"--gpus={self.gpus}",
                f"--hit-rate={self.hit_rate}", f"--isl-sigma={self.isl_sigma}", "--osl-sigma=0.5"]

    def prompt_s(self) -> float:
        return self.isl * (1 - self.hit_rate) * self.prompt_us / 1e6

    def serving(self, batch: float, prefills: bool) -> tuple[float, float]:
        """The requests/s of an engine with this mean batch, and its pass time."""
        decode_ms = self.fixed_ms + batch * (self.request_ms + self.kv_ns / 1e6 * (self.isl + self.osl / 2))
        pass_s = (decode_ms + self.experts_ms * (1 - (15 / 16) ** batch)) / 1e3 + prefills * self.prompt_s() * batch / self.osl
        return batch / self.osl / pass_s, pass_s

    def batch_at(self, itl_ms: float, prefills: bool, share: float = 1) -> float:
        """Of an engine that serves this share of what it can within the ITL target and its limits."""
        most = min(self.slots, self.kv_tokens / (self.isl + self.osl / 2))
        batches = [n / 4 for n in range(1, int(4 * most)) if self.serving(n / 4, prefills)[1] <= itl_ms / 1e3]
        return max(n for n in batches if self.serving(n, prefills)[0] <= share * self.serving(batches[-1], prefills)[0])


PROFILES = {
    "small": Profile(11, 35, 0.03, 130, 1, 1200, 280),
    "large": Profile(24, 110, 0.15, 150, 4, 1500, 300),
    "long": Profile(18, 50, 0.05, 60, 2, 6000, 220, kv_tokens=600_000, hit_rate=0.3, isl_sigma=0.5),
    "reasoning": Profile(16, 40, 0.05, 80, 2, 600, 1200, kv_tokens=160_000),
    "slots": Profile(20, 60, 0.1, 100, 1, 900, 250, slots=32),
    "experts": Profile(12, 45, 0.08, 50, 8, 1400, 350, experts_ms=18),
}


class Workload(NamedTuple):
    name: str
    tenant: str
    profile: str
    peak: float  # replicas at their limit, at the tenant's 99th percentile
    ttft_ms: int
    itl_ms: int
    stated: bool = True  # otherwise estimate chooses the targets, and these only size the fleets
    days: int = 3
    startup_s: int = 300
    two_roles: bool = False
    first_day: int = 0


# The estimate was developed on the first list.
DEVELOPED = [
    Workload("chat", "large-61", "small", 4, 1000, 50, days=7),
    Workload("code", "mid-36", "large", 6, 2500, 75, days=7),
    Workload("summ", "large-21", "long", 3, 2500, 50, stated=False, days=7),
    Workload("think", "large-91", "reasoning", 5, 2000, 60),
    Workload("slots", "mid-73", "slots", 5, 2000, 100),
    Workload("tight", "mid-30", "large", 8, 1000, 40, startup_s=120),
    Workload("experts", "large-142", "experts", 4, 1000, 50, stated=False),
    Workload("roles", "mid-60", "large", 4, 2000, 40, two_roles=True),
]
HELD_OUT = [
    Workload("chat2", "mid-66", "small", 5, 500, 35, days=7, first_day=7),
    Workload("code2", "large-143", "large", 5, 2500, 100, stated=False, days=7, first_day=7, startup_s=420),
    Workload("summ2", "mid-93", "long", 6, 5000, 75, days=7, first_day=7),
    Workload("think2", "mid-40", "reasoning", 4, 1000, 50, stated=False, first_day=7),
    Workload("slots2", "large-34", "slots", 3, 1000, 50, first_day=7, startup_s=120),
    Workload("tight2", "large-148", "small", 6, 750, 25, first_day=7),
    Workload("experts2", "mid-23", "experts", 6, 2500, 75, first_day=7),
    Workload("roles2", "large-78", "long", 4, 2500, 40, two_roles=True, first_day=7),
]
KEDA_BUSY = {"keda": 0.6, "roomy": 0.4}
FLEETS = ("fixed", *KEDA_BUSY)


def peak_rps(w: Workload) -> float:
    profile = PROFILES[w.profile]
    return w.peak * profile.serving(profile.batch_at(w.itl_ms, not w.two_roles), not w.two_roles)[0]


@functools.cache
def requests_of(w: Workload, data: pathlib.Path) -> str:
    """The tenant's rates are means of 10 minutes, so they get a wander of 8% that lasts 2 minutes. The lengths drift by 15%."""
    with open(data / "traces/servegen/tenants_14_days_10min.csv", newline="") as file:
        rates = [float(row[w.tenant]) for row in csv.DictReader(file)][w.first_day * DAY_S // RATE_S:][:w.days * DAY_S // RATE_S + 1]
    rates += rates[-1:] * 2
    unit = peak_rps(w) / sorted(rates)[int(0.99 * len(rates))]
    draw, profile, wander, kept, lines = random.Random(w.name), PROFILES[w.profile], 0.0, math.exp(-LINE_S / 120), []
    for at in range(0, w.days * DAY_S, LINE_S):
        i, part = divmod(at, RATE_S)
        wander = kept * wander + draw.gauss(0, 0.08 * math.sqrt(1 - kept * kept))
        rate = unit * (rates[i] + (rates[i + 1] - rates[i]) * part / RATE_S) * math.exp(wander)
        lines.append(f"{rate * LINE_S} {profile.isl * (1 + 0.15 * math.sin(at / 9000))} {profile.osl * (1 + 0.15 * math.sin(at / 23_000))}")
    return "\n".join(lines)


def fleet_flags(w: Workload, fleet: str) -> list[str]:
    """The fixed fleet carries 1.2 peaks. KEDA aims at the requests in flight of an engine that is 60% or 40% busy."""
    profile = PROFILES[w.profile]
    prompt_s = profile.prompt_s() + profile.fixed_ms / 1e3
    flags = [f"--model={w.name}", f"--startup={w.startup_s}", f"--decode={math.ceil(1.2 * w.peak)}", *profile.flags()]
    if w.two_roles:
        flags.append(f"--prefill={math.ceil(1.4 * peak_rps(w) * prompt_s)}")
    if busy := KEDA_BUSY.get(fleet):
        flags += [f"--decode-in-flight={profile.batch_at(w.itl_ms, not w.two_roles, busy)}", f"--prefill-in-flight={1.5 * busy:g}"]
    return flags
