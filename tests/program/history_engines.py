"""The counters of made-up engines that batch continuously. This shares no code with the program's simulator."""

import collections
import math
import random

# Milliseconds per pass, then microseconds per prompt token, decode request and KV token.
PASS_TIME = (20, 120, 0, 0.3)
ISL, OSL = 1500, 100


def wave(minute: int) -> float:
    """Requests per second."""
    return 0.3 + 3.2 * math.sin(math.pi * minute / 60) ** 2


def minutes_of_engine(rate, seed: int) -> list[collections.Counter]:
    """The increase of each counter of vLLM, without its prefix, in each of 60 minutes."""
    rng, minutes = random.Random(seed), [collections.Counter() for _ in range(70)]
    now, arrival, batch = 0.0, 0.0, []
    while now < 3600:
        now, prompts = now if batch else max(now, arrival), 0
        while arrival <= now:
            arrival, prompts = arrival + rng.expovariate(rate(int(arrival // 60))), prompts + 1
        seconds = PASS_TIME[0] / 1e3 + (PASS_TIME[1] * prompts * ISL + PASS_TIME[3] * sum(batch)) / 1e6
        minutes[int(now // 60)].update({
            "inter_token_latency_seconds_sum": seconds * len(batch), "inter_token_latency_seconds_count": len(batch),
            "request_prefill_time_seconds_sum": seconds * prompts, "time_to_first_token_seconds_count": prompts,
            "request_success_total": prompts, "prompt_tokens_total": prompts * ISL, "generation_tokens_total": prompts * OSL})
        now, batch = now + seconds, [context + 1 for context in batch + [ISL] * prompts if context + 1 < ISL + OSL]
    return minutes


def add_engines(backfill) -> None:
    for fleet, rate in (("measured engines", wave), ("steady engines", lambda _: 2)):
        backfill.fleet(fleet)
        for seed, pod in enumerate("ab"):
            minutes = minutes_of_engine(rate, seed)
            for name in minutes[0]:
                backfill.target(["vllm:" + name], lambda minute: (minutes[minute][name],), scrape=60, earlier=10,
                                instance=pod, pod=pod, namespace="llm")
        gauges = {f'kube_pod_{name}{{namespace="llm",pod="{pod}"}}': 1e9 + seconds * (name != "created")
                  for pod, seconds in (("a", 190), ("b", 210), ("other", 5)) for name in ("created", "status_ready_time")}
        for series, value in (gauges if rate is wave else {'dynaplan_startup_seconds{role="decode"}': 45}).items():
            backfill.lines += [f"{series} {value} {at}\n" for at in range(backfill.start, backfill.end, 60)]
