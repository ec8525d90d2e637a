"""Counters of made-up fleets, and a real Prometheus that is backfilled with them."""

import pathlib
import subprocess

from live_programs import Program

VLLM = ("vllm:request_success_total", "vllm:prompt_tokens_total", "vllm:generation_tokens_total")
VLLM_HISTOGRAMS = ("vllm:request_prompt_tokens_count", "vllm:request_prompt_tokens_sum", "vllm:request_generation_tokens_sum")
SGLANG = ("sglang:num_requests_total", "sglang:prompt_tokens_total", "sglang:generation_tokens_total")
FRONTEND = tuple("dynamo_frontend_" + name for name in (
    "requests_total", "input_sequence_tokens_sum", "output_sequence_tokens_sum",
    "input_sequence_tokens_count", "output_sequence_tokens_count"))


def varying(minute: int) -> tuple[int, int, int]:
    """Requests, ISL and OSL of one minute. Every 11th minute is idle."""
    return 4 * ((minute * 7 + 3) % 11), 500 + 10 * (minute % 13), 4 + minute % 5


def steady(_: int) -> tuple[int, int, int]:
    return 24, 500, 4


def prefill(minute: int) -> tuple[int, int, int]:
    return *varying(minute)[:2], 1


def half(minute: int) -> tuple[int, int, int]:
    requests, isl, osl = varying(minute)
    return requests // 2, isl, osl


def prompt_tokens(share: float):
    """The load of a counter that holds this share of the prompt tokens of `varying`."""
    return lambda minute: (share * varying(minute)[0] * varying(minute)[1],)


class Backfill:
    """Gives each fleet its own period, so that one server holds all of them."""

    def __init__(self, start: int):
        self.start = self.end = start
        self.lines = []
        self.periods = {}

    def fleet(self, name: str, minutes: int = 60) -> None:
        self.start = self.end + 7200
        self.end = self.start + 60 * minutes
        self.periods[name] = f"{self.start}/{self.end}"

    def target(self, names, load=varying, *, scrape=15, alive=None, unscraped=(), restart=None, phase=0.0, earlier=1000,
               failed=(), jitter=(0.0,), other_pod=0, **labels) -> None:
        """`names` are the counters of requests, input tokens and output tokens; any others count requests. Times are minutes.

        Scrapes cycle through the delays in `jitter`, in seconds. Every other scrape reads a counter that is higher by `other_pod`.
        """
        labels = {"job": "llm", "instance": "a", "model" if names[0].startswith("dynamo") else "model_name": "llama", **labels}
        text = ",".join(f'{name}="{value}"' for name, value in labels.items())
        first, last = alive or (0, (self.end - self.start) // 60)
        for column, name in enumerate(names):
            total = earlier * (load(0)[column] if column in (1, 2) else 1)
            for second in range(60 * first, 60 * last + 1, scrape):
                if second // 60 not in unscraped and second / 60 not in failed:
                    at = self.start + second - phase + jitter[second // scrape % len(jitter)]
                    self.lines.append(f"{name}{{{text}}} {total + second // scrape % 2 * other_pod} {at}\n")
                if second / 60 == restart:
                    total = 0.0
                row = load(second // 60)
                total += row[0] * scrape / 60 * (row[column] if column in (1, 2) else 1)

    def sglang(self, engine_type: str = "unified", **labels) -> None:
        """SGLang counts streamed and unstreamed requests apart."""
        for is_streaming in ("true", "false"):
            self.target(SGLANG, half, engine_type=engine_type, is_streaming=is_streaming, **labels)

    def serve(self, folder: pathlib.Path, *flags: str, limit_s: int = 120) -> Program:
        (folder / "samples").write_text("".join(self.lines) + "# EOF\n")
        (folder / "prometheus.yml").write_text("{}")
        subprocess.run(["promtool", "tsdb", "create-blocks-from", "openmetrics", "--max-block-duration=2000h", folder / "samples",
                        folder / "data"], check=True, stdout=subprocess.DEVNULL, timeout=limit_s)
        return Program("prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/data",
                       "--storage.tsdb.retention.time=10y", "--web.listen-address=127.0.0.1:0", *flags)


def all_fleets(start: int) -> Backfill:
    b = Backfill(start)
    b.fleet("long", 11_100)
    b.target(VLLM, scrape=60)
    for name, names in (("vllm", VLLM), ("histograms", VLLM_HISTOGRAMS), ("frontend", FRONTEND),
                        ("ray", [n.replace(":", "_") for n in VLLM]), ("gateway", [n.replace(":", "_") for n in SGLANG]),
                        ("llama.cpp", ["llamacpp:prompt_tokens_total"]), ("no lengths", VLLM[:1])):
        b.fleet(name)
        b.target(names)
    b.fleet("unaligned")
    b.target(VLLM, scrape=60, phase=23.4)
    b.fleet("restart")
    b.target(VLLM, restart=30.25)
    b.fleet("frontend and engines")
    b.target([*FRONTEND, "dynamo_frontend_requests_started_total"])
    b.target(VLLM, instance="b")
    b.fleet("vllm roles")
    b.target(VLLM[:1], finished_reason="length", instance="b")
    b.target(["unused", *VLLM[1:]], prefill, instance="b")
    b.target(VLLM)
    b.fleet("sglang")
    b.sglang()
    b.fleet("sglang roles and ranks")
    for rank in "01":  # SGLang 1.0.1 has ranks only on its scheduler's series. A copy for each rank must still count once.
        b.sglang("decode", tp_rank=rank)
        b.sglang("prefill", tp_rank=rank, instance="b")
    b.fleet("two jobs")
    b.target(VLLM)
    b.target(VLLM, job="pods", container="vllm")
    b.fleet("data parallel")
    for rank in "01":
        b.target(VLLM, lambda minute: (varying(minute)[0] / 2, *varying(minute)[1:]), engine=rank)
    b.fleet("classifier")
    b.target(VLLM, prefill)
    b.fleet("models")
    b.target(VLLM)
    b.target(VLLM, steady, model_name="Qwen/Qwen3", instance="b")
    b.fleet("pods")
    b.target(VLLM, steady)
    for name, alive in (("b", (10, 20)), ("c", (15, 35)), ("b", (40, 50))):
        b.target(VLLM, steady, instance=name, alive=alive, earlier=0)
    b.fleet("outage")
    b.target(VLLM, steady, unscraped=range(30, 40))
    b.fleet("partial outage")
    b.target(VLLM, steady)
    b.target(VLLM, steady, instance="b", unscraped=range(30, 40))
    b.fleet("target down")
    b.target(VLLM, steady)
    b.target(VLLM, steady, instance="b", alive=(0, 30))
    b.target(["up"], lambda _: (0,), instance="b", alive=(31, 60), earlier=0)
    b.fleet("retention")
    b.target(VLLM, steady, alive=(20, 60))
    b.fleet("slow scrapes")
    b.target(VLLM, steady, scrape=300)
    for name, first, second in (("one job adds pod", {"namespace": "a"}, {"job": "pods", "namespace": "a", "pod": "vllm-0"}),
                                ("one job adds namespace", {}, {"job": "pods", "namespace": "a"}),
                                ("replicas", {"replica": "a"}, {"replica": "b"}),
                                ("same instance", {"namespace": "a"}, {"job": "other", "namespace": "b"}),
                                ("slow target", {}, {"instance": "b", "scrape": 60, "phase": 30}),
                                ("one flaky target", {"alive": (-5, 65)}, {"instance": "b", "scrape": 60, "failed": (10, 20, 21, 22)}),
                                ("down at the start", {}, {"instance": "b", "unscraped": range(30)}),
                                ("unscraped, then restarted", {}, {"instance": "b", "unscraped": range(20, 40), "restart": 39.75})):
        b.fleet(name)
        b.target(VLLM, steady, **first)
        b.target(VLLM, steady, **second)
    b.fleet("slow target for a while", 240)
    b.target(VLLM, steady)
    b.target(VLLM, steady, instance="b", scrape=60, phase=30, alive=(30, 90), earlier=0)
    b.fleet("service address")
    b.target(VLLM, steady, instance="vllm:8000", other_pod=3000)
    b.fleet("flaky")
    b.target(VLLM, steady, alive=(-5, 65), failed=(0, 5.25, 10, 19.75, 20, 20.25, 60))
    b.fleet("flaky and varying")
    b.target(VLLM, failed=(5.25, 10, 20, 21))
    for scrape in (15, 60):
        b.fleet(f"jitter {scrape}")
        b.target(VLLM, steady, scrape=scrape, alive=(-5, 65), jitter=(-0.02, 0.02, 0.02, -0.02, 0.02))
    for name, names, hits in (("vllm", VLLM, "vllm:prefix_cache_hits_total"), ("frontend", FRONTEND, "dynamo_frontend_cached_tokens_sum")):
        b.fleet(name + " cache")
        b.target(names)
        b.target([hits], prompt_tokens(0.75), earlier=10**6)
        b.target(["vllm:prefix_cache_queries_total"], prompt_tokens(1), earlier=10**6)
    b.fleet("sglang cache")
    b.sglang()
    for source, share in (("device", 0.5), ("host", 0.25)):
        b.target(["sglang:cached_tokens_total"], prompt_tokens(share), earlier=10**6, engine_type="unified", cache_source=source)
    b.fleet("vllm roles cache")
    for instance, load, share in (("a", varying, 0.125), ("b", prefill, 1)):
        b.target(VLLM, load, instance=instance)
        b.target(["vllm:prefix_cache_hits_total"], prompt_tokens(share), instance=instance)
        b.target(["vllm:prefix_cache_queries_total"], prompt_tokens(1), instance=instance)
    b.fleet("idle")
    b.target(VLLM, lambda _: (0, 0, 0))
    b.fleet("empty")
    return b
