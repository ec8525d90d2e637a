"""The command line of a vLLM replica."""

from dataclasses import dataclass
from pathlib import Path

from base_rig.engine import BaseEngine, as_flags
from base_rig.load import MODEL

BLOCK_TOKENS = 16


@dataclass(frozen=True)
class Engine(BaseEngine):
    def arguments(self, port: int, sockets: Path) -> list[str]:
        options = {"host": "127.0.0.1", "port": port, "max-num-seqs": self.max_num_seqs,
                   "max-num-batched-tokens": self.max_num_batched_tokens, "max-model-len": min(8192, self.kv_tokens * 3 // 4),
                   "block-size": BLOCK_TOKENS, "num-gpu-blocks-override": self.kv_tokens // BLOCK_TOKENS}
        return [MODEL, *as_flags(options), "--enforce-eager", "--disable-uvicorn-access-log", *self.flags]
