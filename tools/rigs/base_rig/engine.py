"""The settings of a replica, and a model that has a configuration and a tokenizer, but no weights."""

import json
from abc import ABC, abstractmethod
from dataclasses import asdict, dataclass
from pathlib import Path

from .device import Device
from .load import VOCABULARY, WORDS


@dataclass(frozen=True)
class BaseEngine(ABC):
    max_num_seqs: int = 16
    max_num_batched_tokens: int = 1024
    kv_tokens: int = 64000
    device: Device = Device()
    flags: tuple[str, ...] = ()

    @abstractmethod
    def arguments(self, port: int, sockets: Path) -> list[str]:
        """The server's command line. `sockets` is a directory with a short path, which all replicas share."""

    def variables(self) -> dict[str, str]:
        return {"TIMED_GPU": json.dumps(asdict(self.device))}

    def router_fields(self, port: int) -> dict[str, object]:
        """What the router must know besides the URL."""
        return {}


def as_flags(options: dict[str, object]) -> list[str]:
    return [word for name, value in options.items() for word in (f"--{name}", str(value))]


def write_model(folder: Path, word_count: int = WORDS, **config: object) -> None:
    # A tokenizer finds special tokens inside other words, so no word contains one.
    specials = {"unk_token": "<unk>", "bos_token": "<s>", "eos_token": "</s>"}
    words = [*specials.values(), *(f"t{number}" for number in range(len(specials), word_count))]
    files = {
        "config.json": {"architectures": ["LlamaForCausalLM"], "model_type": "llama", "vocab_size": VOCABULARY,
                        "max_position_embeddings": 8192, "dtype": "bfloat16", **config},
        "tokenizer_config.json": {"tokenizer_class": "PreTrainedTokenizerFast", **specials},
        "tokenizer.json": {"version": "1.0", "added_tokens": [], "pre_tokenizer": {"type": "Whitespace"},
                           "model": {"type": "WordLevel", "unk_token": "<unk>", "vocab": dict(zip(words, range(word_count)))}},
    }
    folder.mkdir()
    for name, content in files.items():
        (folder / name).write_text(json.dumps(content))
