"""Takes the place of SGLang's NIXL backend. It copies no KV cache, but a transfer takes a known time.

The two sides meet through files in the directory TMPDIR, which are named after the request's bootstrap room. As with a real
backend, the prefill engine starts a request once the decode engine has allocated its KV cache, and hands over the first token."""

import ctypes
import json
import os
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from sglang.srt.disaggregation.base.conn import KVPoll, KVTransferMetric  # type: ignore
from sglang.srt.disaggregation.fake import FakeKVManager, FakeKVReceiver, FakeKVSender  # type: ignore
from timed_gpu.model import Event  # type: ignore

BASE_MS = 20
TOKEN_MS = 0.05
PAUSE_S = 0.01


class Room:
    paused_for: "Room | None" = None
    paused_at = 0.0

    def __init__(self, number: int) -> None:
        self.allocated = Path(os.environ["TMPDIR"], f"{number}.allocated")
        self.sent = self.allocated.with_suffix(".sent")

    def pause(self) -> None:
        """An engine without a batch polls its transfers in a loop, which would take a whole core. One room slows that loop down."""
        now = time.monotonic()
        if now > Event.free_at and (Room.paused_for is self or now > Room.paused_at + 3 * PAUSE_S):
            Room.paused_for, Room.paused_at = self, now
            time.sleep(PAUSE_S)


def metadata_rows(manager: Any, index: int) -> list[tuple[int, int]]:
    """The address and size of each of a request's metadata, such as its first token."""
    arguments = manager.kv_args
    return [(address + index * size, size) for address, size in zip(arguments.aux_data_ptrs, arguments.aux_item_lens)]


class NixlKVBootstrapServer:
    def __init__(self, host: str, port: int) -> None:
        pass


class NixlKVManager(FakeKVManager):  # type: ignore
    deferred_bootstrap = None
    prefill_info_table = SimpleNamespace(get=lambda address: SimpleNamespace(dp_size=1))


class NixlKVSender(FakeKVSender):  # type: ignore
    def __init__(self, mgr: Any, bootstrap_addr: str, bootstrap_room: int, **_: object) -> None:
        super().__init__(mgr, bootstrap_addr, bootstrap_room)
        self.room = Room(bootstrap_room)
        self.ends_at: float | None = None

    def init(self, num_kv_indices: int, aux_index: int) -> None:
        self.unsent = num_kv_indices
        self.seconds = (BASE_MS + TOKEN_MS * num_kv_indices * self.kv_mgr.kv_args.page_size) / 1000
        self.rows = metadata_rows(self.kv_mgr, aux_index)

    def send(self, kv_indices: Any, *_: object, **__: object) -> None:
        self.unsent -= len(kv_indices)
        if self.unsent <= 0:
            self.ends_at = time.monotonic() + self.seconds
            draft = self.room.sent.with_suffix(".draft")
            draft.write_text(json.dumps([self.ends_at, [ctypes.string_at(*row).hex() for row in self.rows]]))
            draft.replace(self.room.sent)

    def poll(self) -> Any:
        if self.conclude_state is not None:
            return self.conclude_state
        if self.ends_at is not None and time.monotonic() >= self.ends_at:
            return KVPoll.Success
        if self.ends_at is None and self.room.allocated.exists():
            return KVPoll.WaitingForInput
        self.room.pause()
        return KVPoll.Bootstrapping if self.ends_at is None else KVPoll.Transferring

    def get_transfer_metric(self) -> Any:
        return KVTransferMetric(transfer_latency_s=self.seconds)


class NixlKVReceiver(FakeKVReceiver):  # type: ignore
    def __init__(self, mgr: Any, bootstrap_addr: str, bootstrap_room: int) -> None:
        super().__init__(mgr, bootstrap_addr, bootstrap_room)
        self.room = Room(bootstrap_room)

    def send_metadata(self, kv_indices: Any, aux_index: int, *_: object, **__: object) -> None:
        self.has_sent_metadata = True
        self.rows = metadata_rows(self.kv_mgr, aux_index)
        self.room.allocated.touch()

    def poll(self) -> Any:
        if self.conclude_state is not None or not self.has_sent_metadata:
            return super().poll()
        if self.room.sent.exists():
            ends_at, values = json.loads(self.room.sent.read_text())
            if time.monotonic() >= ends_at:
                for (address, size), value in zip(self.rows, values, strict=True):
                    ctypes.memmove(address, bytes.fromhex(value), min(size, len(value) // 2))
                self.room.sent.unlink()
                self.room.allocated.unlink()
                return super().poll()
        self.room.pause()
        return KVPoll.Transferring
