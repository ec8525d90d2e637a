"""What tools/demo --pools runs: two pools of vLLM replicas behind vllm-router. The cheap one is taken away and given back."""

import math
import statistics
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass

from base_rig.demo import cell, main
from base_rig.device import Device
from base_rig.figures import PLAIN, Pair
from base_rig.fleet import FIRST_PORT
from base_rig.load import Summary
from base_rig.routed import ITL_MS, TTFT_MS
from base_rig.scheduler import Pool

from .capacity import true_capacity
from .deployment import Deployment
from .engine import Engine

RATE = 3.6  # requests/s
# Dynaplan is told the prices, and measures the speeds.
PRICES = {"spot": 1.0, "on-demand": 6.0}  # of a replica for an hour
ENGINES = {"spot": Engine(device=Device(120, 0.48, 4.8)), "on-demand": Engine(device=Device(80, 0.32, 3.2))}
FIRST_REPLICAS = 2  # on demand
MOVE_LIMIT_S = 300
STEADY_S = 40  # after each move
LINE_S = 10
HEADER = """
                 ready/wanted        price     in time,
    time       spot  on-demand     an hour    last 20 s"""


@dataclass(frozen=True)
class Outcome:
    prices: tuple[float, float, float]  # for an hour: before the loss, without the cheap pool, and after its return
    mean_price: float
    capacities: dict[str, Pair]  # requests/s of one replica
    cover_s: float  # from the loss until the replicas can carry the load again
    startup_s: float
    overall: Summary
    covered: Summary  # without the requests that were sent while the loss was not covered


class PoolDemo:
    def __init__(self, deployment: Deployment, spot: Pool, on_demand: Pool) -> None:
        self._deployment = deployment
        self._spot = spot
        self._on_demand = on_demand
        self._truth = {name: true_capacity(engine, PLAIN, ITL_MS) for name, engine in ENGINES.items()}
        self._stated: dict[str, list[float]] = {name: [] for name in ENGINES}
        self._began = self._looked_at = self._printed_at = time.monotonic()
        self._cost = 0.0  # price * seconds

    def run(self) -> Outcome:
        load = self._deployment.load
        print(HEADER)
        if not self._send(self._is_cheaper, MOVE_LIMIT_S):
            raise TimeoutError(f"the load did not move to spot within {MOVE_LIMIT_S} s; see dynaplan.log")
        before = self._hold("before")

        self._announce("Spot is out of stock: its replicas are killed, and no others start.")
        lost_at = time.monotonic()
        self._spot.in_stock = False
        is_covered = self._send(lambda: not self._spot.ports and self._capacity() >= RATE, MOVE_LIMIT_S)
        covered_at = time.monotonic() if is_covered else math.inf
        without = self._hold("without")

        self._announce("Spot is in stock again.")
        self._spot.in_stock = True
        self._send(self._is_cheaper, MOVE_LIMIT_S)
        after = self._hold("after")
        mean_price = self._cost / (self._looked_at - self._began)
        load.finish()
        return Outcome(
            prices=(before, without, after), mean_price=mean_price,
            capacities={name: Pair(statistics.fmean(stated or [math.nan]), self._truth[name]) for name, stated in self._stated.items()},
            cover_s=covered_at - lost_at, startup_s=statistics.median(self._deployment.scheduler.startups or [math.nan]),
            overall=load.summary(load.requests),
            covered=load.summary([request for request in load.requests if request.ended < lost_at or request.sent >= covered_at]))

    def _ready(self, pool: Pool) -> int:
        return len(pool.ports & self._deployment.fleet.routed)

    def _capacity(self) -> float:
        return sum(self._ready(pool) * self._truth[pool.name] for pool in self._deployment.pools)

    def _price(self) -> float:
        return sum(len(pool.ports) * PRICES[pool.name] for pool in self._deployment.pools)

    def _is_cheaper(self) -> bool:
        """Whether spot carries the load, with at most one replica on demand."""
        return self._ready(self._spot) > 1 and len(self._on_demand.ports) <= 1 and self._deployment.scheduler.is_settled()

    def _announce(self, text: str) -> None:
        print(f"   {text}")
        self._deployment.note(text)

    def _hold(self, label: str) -> float:
        """Goes on for a while, notes the stated capacities of the pools in use, and returns the price."""
        self._send(lambda: False, STEADY_S)
        self._deployment.snapshot(label)
        stages = self._deployment.planner.state()["stages"]["decode"]
        stated = {pool["name"]: pool.get("replica_rps") for pool in stages["pools"]}
        for pool in self._deployment.pools:
            if self._ready(pool):
                self._stated[pool.name].append(stated.get(pool.name) or math.nan)
        return self._price()

    def _send(self, until: Callable[[], bool], limit_s: float) -> bool:
        def look() -> bool:
            self._observe()
            return until()
        return self._deployment.load.run_until(look, RATE, limit_s, PLAIN)

    def _observe(self) -> None:
        now = time.monotonic()
        self._cost += self._price() * (now - self._looked_at)
        self._looked_at = now
        if now - self._printed_at < LINE_S:
            return
        self._printed_at += LINE_S
        self._deployment.scheduler.is_settled()  # raises if the scheduler has failed
        counts = [f"{self._ready(pool)}/{pool.wanted}".rjust(9) for pool in (self._spot, self._on_demand)]
        window = self._deployment.load.counted(now - 2 * LINE_S, now)
        print(f"  {now - self._began:4.0f} s", *counts, f"{self._price():10.2f}", f"{window.attainment:11.0%}", sep="  ", flush=True)


def run(deployment: Deployment) -> Outcome:
    print(f"1. Starting vllm-router and {FIRST_REPLICAS} replicas on demand. A plug-in that waits for each batch replaces the GPU.")
    deployment.start_fleet(FIRST_REPLICAS, ENGINES["on-demand"])
    spot, on_demand = deployment.pools = [Pool(name, engine, deployment.folder / f"{name}.txt") for name, engine in ENGINES.items()]
    on_demand.wanted = FIRST_REPLICAS
    on_demand.ports = set(range(FIRST_PORT, FIRST_PORT + FIRST_REPLICAS))
    for pool in deployment.pools:
        pool.write_file()
    print(f"2. Starting Dynaplan and a scheduler. The targets are a TTFT of {TTFT_MS} ms and an ITL of {ITL_MS} ms.\n"
          f"   A spot replica costs {PRICES['spot']:g} an hour, and one on demand {PRICES['on-demand']:g}. Spot is a third slower.")
    deployment.start_dynaplan(scale_down_window_s=30, max_gpu_budget=8, pools=[
        {"name": pool.name, "price": PRICES[pool.name], "scrape": {"targets": [{"file": str(pool.file)}]}} for pool in deployment.pools])
    print(f"3. The load is {RATE} requests/s throughout.")
    return PoolDemo(deployment, spot, on_demand).run()


def summarize(outcome: Outcome) -> None:
    before, without, after = outcome.prices
    print(f"""
4. Summary
   Price for an hour       {before:.2f} with spot, {without:.2f} without it, {after:.2f} after its return
   Mean price for an hour  {outcome.mean_price:.2f}
   In time overall         {outcome.overall.attainment:.0%} of {len(outcome.overall.requests)} requests
   In time, loss aside     {outcome.covered.attainment:.0%} of {len(outcome.covered.requests)} requests
   Loss covered after      {cell(outcome.cover_s, '.0f')} s; a replica takes {cell(outcome.startup_s, '.0f')} s to start""")
    for name, pair in outcome.capacities.items():
        print(f"   Capacity of {name:11} {cell(pair.stated, '.2f')} requests/s stated, {pair.measured:.2f} true")


if __name__ == "__main__":
    sys.exit(main("vLLM", Deployment, lambda deployment: summarize(run(deployment))))
