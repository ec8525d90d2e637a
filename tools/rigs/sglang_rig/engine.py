"""The command line and the variables of an SGLang replica."""

from dataclasses import dataclass
from pathlib import Path

from base_rig.engine import BaseEngine, as_flags
from base_rig.load import MODEL

BOOTSTRAP_PORT_OFFSET = 1000


def fpm_address(port: int, sockets: Path) -> str:
    """SGLang appends a dot and the rank."""
    return f"ipc://{sockets}/fpm-{port}"


@dataclass(frozen=True)
class Engine(BaseEngine):
    timer: bool = False  # SGLang's device timer
    fpm: bool = False  # Dynaplan reads FPMs instead of the page.
    mixed_chunk: bool = False  # Prompts share passes with decoding, as on vLLM.
    role: str | None = None  # prefill or decode, if it is disaggregated

    def arguments(self, port: int, sockets: Path) -> list[str]:
        options = {"model-path": MODEL, "host": "127.0.0.1", "port": port, "device": "cpu", "load-format": "dummy",
                   "attention-backend": "torch_native", "log-level-http": "warning", "max-running-requests": self.max_num_seqs,
                   "chunked-prefill-size": self.max_num_batched_tokens, "max-total-tokens": self.kv_tokens,
                   "context-length": min(8192, self.kv_tokens * 3 // 4)}
        switches = ["--enable-metrics", "--sleep-on-idle"]  # An idle replica would otherwise take a whole core.
        if self.mixed_chunk:
            switches.append("--enable-mixed-chunk")
        if self.fpm:
            switches.append("--enable-forward-pass-metrics")
            options["forward-pass-metrics-ipc-name"] = fpm_address(port, sockets)
        if self.role:
            options |= {"disaggregation-mode": self.role, "disaggregation-transfer-backend": "nixl",
                        "disaggregation-bootstrap-port": port + BOOTSTRAP_PORT_OFFSET}
        if self.role == "decode":
            options["disaggregation-decode-retraction-backup"] = "cpu_tensor"  # The default needs CUDA.
        return [*as_flags(options), *switches, *self.flags]

    def variables(self) -> dict[str, str]:
        return {**super().variables(), "SGLANG_ENABLE_METRICS_DEVICE_TIMER": str(int(self.timer))}

    def router_fields(self, port: int) -> dict[str, object]:
        return {"worker_type": self.role, "bootstrap_port": port + BOOTSTRAP_PORT_OFFSET} if self.role else {}
