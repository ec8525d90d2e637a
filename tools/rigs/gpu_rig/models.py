"""The shapes of public models. Their weights are random, so nothing is downloaded."""

from dataclasses import dataclass, field, replace
from pathlib import Path

from base_rig.engine import write_model
from base_rig.load import VOCABULARY

GIB = 1 << 30
NUMBER_BYTES = 2  # bfloat16


@dataclass(frozen=True)
class Model:
    name: str
    layers: int
    width: int
    inner_width: int  # of each expert, if there are any
    heads: int
    kv_heads: int
    head_width: int = 128
    vocabulary: int = 128256
    experts: int = 0
    config: dict[str, object] = field(default_factory=dict)

    @property
    def weight_bytes(self) -> int:
        attention = 2 * (self.heads + self.kv_heads) * self.head_width
        layer = self.width * (attention + 3 * self.inner_width * max(1, self.experts))
        embeddings = self.vocabulary * self.width * (1 if self.config.get("tie_word_embeddings") else 2)
        return NUMBER_BYTES * (self.layers * layer + embeddings)

    @property
    def kv_token_bytes(self) -> int:
        return NUMBER_BYTES * 2 * self.layers * self.kv_heads * self.head_width

    def tiny(self) -> "Model":
        """For a CPU. The heads and the experts stay, because they select the kernels."""
        return replace(self, layers=1, width=2 * self.heads, inner_width=64, vocabulary=VOCABULARY)

    def write(self, folder: Path) -> None:
        experts = {"num_experts": self.experts, "moe_intermediate_size": self.inner_width} if self.experts else {}
        write_model(folder, self.vocabulary, vocab_size=self.vocabulary, num_hidden_layers=self.layers, hidden_size=self.width,
                    intermediate_size=self.inner_width, num_attention_heads=self.heads, num_key_value_heads=self.kv_heads,
                    head_dim=self.head_width, **experts, **self.config)


QWEN: dict[str, object] = {"architectures": ["Qwen3ForCausalLM"], "model_type": "qwen3"}
QWEN_EXPERTS = {"architectures": ["Qwen3MoeForCausalLM"], "model_type": "qwen3_moe", "num_experts_per_tok": 8, "norm_topk_prob": True}
TIED: dict[str, object] = {"tie_word_embeddings": True}

MEASURED = {model.name: model for model in (
    Model("llama-8b", 32, 4096, 14336, 32, 8),
    Model("qwen-30b-a3b", 48, 2048, 768, 32, 4, vocabulary=151936, experts=128, config=QWEN_EXPERTS),
    Model("qwen-32b", 64, 5120, 25600, 64, 8, vocabulary=151936, config=QWEN))}
# The closed loop takes the first whose replicas fit.
SCALED = (
    Model("llama-3b", 28, 3072, 8192, 24, 8, config=TIED),
    Model("llama-1b", 16, 2048, 8192, 32, 8, head_width=64, config=TIED),
    Model("smollm-135m", 30, 576, 1536, 9, 3, head_width=64, vocabulary=49152, config=TIED))
