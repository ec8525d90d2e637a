"""The settings of a replica, and a model that has a configuration and a tokenizer, but no weights."""

import json
from dataclasses import dataclass
from pathlib import Path

from base_rig.load import MODEL, VOCABULARY

from .device import Device

BLOCK_TOKENS = 16
WORDS = 512  # A real tokenizer would take most of a replica's start-up time.


@dataclass(frozen=True)
class Engine:
    max_num_seqs: int = 16
    max_num_batched_tokens: int = 1024
    kv_tokens: int = 64000
    device: Device = Device()
    flags: tuple[str, ...] = ()

    def arguments(self, port: int) -> list[str]:
        options = {"host": "127.0.0.1", "port": port, "max-num-seqs": self.max_num_seqs,
                   "max-num-batched-tokens": self.max_num_batched_tokens, "max-model-len": min(8192, self.kv_tokens * 3 // 4),
                   "block-size": BLOCK_TOKENS, "num-gpu-blocks-override": self.kv_tokens // BLOCK_TOKENS}
        words = [word for name, value in options.items() for word in (f"--{name}", str(value))]
        return [MODEL, *words, "--enforce-eager", "--disable-uvicorn-access-log", *self.flags]


def write_model(folder: Path) -> None:
    files = {
        "config.json": {"architectures": ["LlamaForCausalLM"], "model_type": "llama", "vocab_size": VOCABULARY,
                        "max_position_embeddings": 8192, "dtype": "bfloat16"},
        "tokenizer_config.json": {"tokenizer_class": "PreTrainedTokenizerFast", "unk_token": "t0", "bos_token": "t1", "eos_token": "t2"},
        "tokenizer.json": {"version": "1.0", "added_tokens": [], "pre_tokenizer": {"type": "Whitespace"},
                           "model": {"type": "WordLevel", "unk_token": "t0", "vocab": {f"t{number}": number for number in range(WORDS)}}},
    }
    folder.mkdir()
    for name, content in files.items():
        (folder / name).write_text(json.dumps(content))
