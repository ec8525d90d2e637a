"""The time of a pass on the device that replaces the GPU. Both the rig and the engines' plug-ins read this."""

from dataclasses import dataclass

# A token needs this share of the experts of a mixture.
EXPERTS_PER_TOKEN = 1 / 8


@dataclass(frozen=True)
class Device:
    """About 10 times slower than a GPU, so that a few requests per second fill a replica."""

    base_ms: float = 100
    prefill_token_ms: float = 0.4
    decode_token_ms: float = 4
    context_token_ms: float = 0.002
    experts_ms: float = 0  # to read all experts
    noise: float = 0.02  # the standard deviation, as a share of the time
    hangs_with: str = ""  # a file; while it exists, no pass of vLLM ends

    def pass_ms(self, prefill: int, decode: int, context: int) -> float:
        linear = self.base_ms + self.prefill_token_ms * prefill + self.decode_token_ms * decode + self.context_token_ms * context
        return linear + self.experts_ms * (1 - (1 - EXPERTS_PER_TOKEN) ** (prefill + decode))
