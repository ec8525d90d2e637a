"""Writes ledgers, load histories and decision histories as proto/ledger.md describes them."""

import pathlib
import struct
import time
import zlib

RECORD, RECORDS, BLOCKS = 512, 9624, 9216
SCALE_UP, SCALE_DOWN = 6, 7


def this_hour() -> int:
    return int(time.time() // 3600)


def record(hour: int, replicas: float, need: float, price: float = 2.0, version: int = 1, levels: int = 1) -> bytes:
    """A whole hour of decode replicas with one GPU each, at 10 requests/s of 100 tokens, 99% of them in time."""
    totals = (3600, 3600 * replicas, 3600 * need, 3600, price * replicas, 36_000, 36_000, 35_640, 3_600_000)
    body = struct.pack("<4sHBBId9d3d3d", b"DPLG", version, 0, levels, hour, 3600 * (hour + 1), *totals, 0, 0, 0,
                       3600 * max(0, need - replicas), 3600, price) + levels * struct.pack("<2f", need, 3600 / max(levels, 1))
    body = body.ljust(RECORD - 4, b"\0")
    return body + struct.pack("<I", zlib.crc32(body))


def block(index: int, replicas: float, load: float, control: int = 0, version: int = 1) -> bytes:
    """Five minutes of the load history of the same fleet."""
    def short(value: float) -> bytes:
        return struct.pack("<f", value)[1:]
    step = struct.pack("<BBH", 240, control, 650) + b"".join(map(short, (replicas, 2 * replicas, 0, 0, load, replicas)))
    body = struct.pack("<4sHI3f5f5f", b"DPLH", version, index, 300, 0.99, 120, 0, 1e9, 0, 0, 0, 1, 1e9, 1, 2, 0) + 20 * step
    body = body.ljust(RECORD - 4, b"\0")
    return body + struct.pack("<I", zlib.crc32(body))


def decisions(index: int, number: int, before: int, after: int, detail: str = "", dropped: int = 0, version: int = 1) -> bytes:
    """Five minutes that begin with an acknowledged decision."""
    def varint(value: int) -> bytes:
        return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)
    fields = (0, number + 1, 1, (SCALE_UP if after > before else SCALE_DOWN) + 1, 0, 0, before + 1, after + 1, len(detail.encode()))
    body = struct.pack("<4sH3IB", b"DPDH", version, index, 1, dropped, 1) + b"".join(map(varint, fields)) + detail.encode()
    body = body.ljust(RECORD - 4, b"\0")
    return body + struct.pack("<I", zlib.crc32(body))


def baselines(earlier: tuple | None = None, stated: tuple | None = None, version: int = 1) -> bytes:
    """A fleet is the utilization, the window, and the fewest and the most decode replicas, which are its limits."""
    def fleet(rule: tuple | None) -> bytes:
        return bytes(44) + (struct.pack("<4B5d", 1, 1, 1, 0, *rule, 0) if rule else bytes(44))
    body = struct.pack("<4sHBd", b"DPBL", version, earlier is not None, 86_400 if earlier else 0) + fleet(earlier) + fleet(stated)
    body = body.ljust(RECORD - 4, b"\0")
    return body + struct.pack("<I", zlib.crc32(body))


def write_baselines(ledger: pathlib.Path, data: bytes) -> None:
    with ledger.open("r+b") as file:
        file.seek(RECORDS * RECORD)
        file.write(data)


def write(path: pathlib.Path, records: dict[int, bytes], ring: int = RECORDS) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("wb") as file:
        for hour, data in records.items():
            file.seek(hour % ring * RECORD)
            file.write(data)
