"""The metrics of made-up models, whose latencies follow from their load by a formula that the program does not know."""

import math
import random
from collections.abc import Callable
from dataclasses import dataclass, field

from history_fleets import Backfill

DAY_S = 86_400
ISL, OSL = 1200, 200
REPLICA_RPS = 4.0  # at which an engine has no time left
IDLE_ITL_S, IDLE_TTFT_S = 0.012, 0.08
TTFT_BOUNDS = (0.1, 0.25, 0.5, 1.0, 2.5, 10.0)
ITL_BOUNDS = (0.025, 0.05, 0.075, 0.1, 0.2)
VLLM = {"requests": "request_success_total", "waiting": "num_requests_waiting", "itl": "request_time_per_output_token_seconds"}
SGLANG = {"requests": "num_requests_total", "waiting": "num_queue_reqs", "itl": "inter_token_latency_seconds"}


def daily(peak: float, lowest_share: float = 0.2) -> Callable[[float], float]:
    """Requests per second at a time."""
    return lambda at: peak * (lowest_share + (1 - lowest_share) * math.sin(math.pi * at / DAY_S) ** 2)


@dataclass
class Model:
    name: str
    rate: Callable[[float], float]
    replicas: Callable[[float], int]
    slowness: Callable[[float], float] = lambda _: 1.0
    scraped: Callable[[float], bool] = lambda _: True
    engine: str = "vllm"
    labels: dict[str, str] = field(default_factory=dict)
    isl: int = ISL
    osl: int = OSL
    gpus: int | None = None  # for kube-state-metrics, which also tells a start-up time of 180 s


def share_within(bound: float, median: float, deviation: float) -> float:
    return 0.5 + 0.5 * math.erf(math.log(bound / median) / deviation / math.sqrt(2))


def increases(model: Model, names: dict[str, str], rate: float, slowness: float, seconds: int) -> tuple[dict[str, float], float]:
    """What the counters of one engine gain at this rate, by name and bound, and its queue."""
    busy = min(rate * slowness / REPLICA_RPS, 0.95)
    queue = 40.0 if rate * slowness > 0.95 * REPLICA_RPS else 0.0
    requests = busy * REPLICA_RPS / slowness * seconds
    itl, ttft = slowness * IDLE_ITL_S / (1 - busy), slowness * IDLE_TTFT_S / (1 - busy) + queue / REPLICA_RPS
    tokens = requests * (model.osl - 1)
    counters = {names["requests"]: requests, "prompt_tokens_total": requests * model.isl, "generation_tokens_total": requests * model.osl,
                "inter_token_latency_seconds_count": tokens, "inter_token_latency_seconds_sum": tokens * itl}
    counters["time_to_first_token_seconds_sum"] = requests * ttft * math.exp(0.4 ** 2 / 2)
    for name, bounds, median, deviation, count in (("time_to_first_token_seconds", TTFT_BOUNDS, ttft, 0.4, requests),
                                                   (names["itl"], ITL_BOUNDS, itl, 0.1, tokens if model.engine == "sglang" else requests)):
        counters |= {f"{name}_bucket {bound}": count * share_within(bound, median, deviation) for bound in bounds}
        counters[f"{name}_bucket +Inf"] = counters[f"{name}_count"] = count
    return counters, queue


def label_text(labels: dict[str, str]) -> str:
    return ",".join(name + '="' + value.replace("\\", "\\\\").replace('"', '\\"') + '"' for name, value in labels.items())


def add_model(backfill: Backfill, model: Model, scrape_s: int = 120) -> None:
    """Fills the backfill's current period. The load wanders by 5%, and a replica that returns counts from 0."""
    names = VLLM if model.engine == "vllm" else SGLANG
    noise, steps = random.Random(model.name), []
    for at in range(0, backfill.end - backfill.start + 1, scrape_s):
        replicas = model.replicas(at)
        rate = model.rate(at) * noise.lognormvariate(0, 0.05) / replicas
        steps.append((backfill.start + at, replicas, model.scraped(at), *increases(model, names, rate, model.slowness(at), scrape_s)))
    for index in range(max(step[1] for step in steps)):
        pod = {"namespace": "prod", "pod": f"pod-{len(backfill.lines)}", **model.labels}
        labels = label_text({"job": "llm", "instance": pod["pod"], "model_name": model.name, **pod})
        for key in steps[0][3]:
            name, _, bound = key.partition(" ")
            series, total = f"{model.engine}:{name}{{{labels}" + (f',le="{bound}"}}' if bound else "}"), 0.0
            for at, replicas, scraped, counters, _ in steps:
                total = total + counters[key] if index < replicas else 0.0
                if index < replicas and scraped:
                    backfill.lines.append(f"{series} {total:.2f} {at}\n")
        gauge = f"{model.engine}:{names['waiting']}{{{labels}}}"
        backfill.lines += [f"{gauge} {queue} {at}\n" for at, replicas, scraped, _, queue in steps if index < replicas and scraped]
        if model.gpus and index == 0:
            for series, value in ((f"created{{{label_text(pod)}}}", 1e9), (f"status_ready_time{{{label_text(pod)}}}", 1e9 + 180),
                                  (f'container_resource_requests{{{label_text(pod)},resource="nvidia_com_gpu"}}', model.gpus)):
                backfill.lines += [f"kube_pod_{series} {value} {step[0]}\n" for step in steps]


def following(rate: Callable[[float], float], replica_rps: float) -> Callable[[float], int]:
    return lambda at: max(1, math.ceil(rate(at) / replica_rps))


def sample_models() -> list[Model]:
    """A fixed fleet, one that an autoscaler keeps at about the load that Dynaplan would, and a small one."""
    return [Model("chat", daily(16), lambda _: 6, gpus=2), Model("code", daily(9), following(daily(9), 2.3), gpus=1),
            Model("summ", daily(1.5, 0.5), lambda _: 1, gpus=1)]
