"""A model that computes nothing. The environment variable TIMED_GPU holds the fields of Device as JSON."""

import json
import os
import random
import time
from typing import Any

import torch  # type: ignore
from base_rig.device import Device
from base_rig.load import WORDS
from sglang.srt.layers.logits_processor import LogitsProcessorOutput  # type: ignore

TOKEN = 260  # Any word of the tokenizer will do.


class Event:
    """Like a CUDA event, it occurs when the device has finished all that was launched before it.

    SGLang's overlap scheduler, device timer and FPMs therefore work as they do with a GPU."""

    free_at = 0.0  # of the device

    def __init__(self, **_: object) -> None:
        self.at = 0.0

    def record(self, stream: object = None) -> None:
        self.at = max(Event.free_at, time.monotonic())

    def query(self) -> bool:
        return time.monotonic() >= self.at

    def synchronize(self) -> None:
        time.sleep(max(0, self.at - time.monotonic()))

    def wait(self, stream: object = None) -> None:
        pass

    def elapsed_time(self, end: "Event") -> float:
        return 1000 * (end.at - self.at)


class TimedForCausalLM(torch.nn.Module):  # type: ignore
    def __init__(self, config: object, **_: object) -> None:
        super().__init__()
        self.config = config
        self.gpu = Device(**json.loads(os.environ["TIMED_GPU"]))
        self.noise = random.Random()  # SGLang seeds the global generator.

    def forward(self, input_ids: Any, positions: Any, batch: Any, **_: object) -> Any:
        """Books the time of the pass and returns at once, as a launch on a GPU does."""
        lengths = batch.seq_lens.tolist()
        new = [1] * len(lengths) if batch.forward_mode.is_decode() else batch.extend_seq_lens_cpu
        contexts = [length for length, count in zip(lengths, new) if count == 1 and length > 1]
        ms = self.gpu.pass_ms(sum(new) - len(contexts), len(contexts), sum(contexts)) * self.noise.gauss(1, self.gpu.noise)
        Event.free_at = max(Event.free_at, time.monotonic()) + ms / 1000
        logits = torch.zeros(len(lengths), WORDS)
        logits[:, TOKEN] = 100
        return LogitsProcessorOutput(next_token_logits=logits)

    def load_weights(self, weights: object) -> None:
        pass


torch.cpu.Event = Event
EntryClass = TimedForCausalLM
