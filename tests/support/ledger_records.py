"""Writes ledgers as proto/ledger.md describes them."""

import pathlib
import struct
import time
import zlib

RECORD, RECORDS = 512, 9624


def this_hour() -> int:
    return int(time.time() // 3600)


def record(hour: int, replicas: float, need: float, price: float = 2.0, version: int = 1, levels: int = 1) -> bytes:
    """A whole hour of decode replicas with one GPU each, at 10 requests/s of 100 tokens, 99% of them in time."""
    totals = (3600, 3600 * replicas, 3600 * need, 3600, price * replicas, 36_000, 36_000, 35_640, 3_600_000)
    body = struct.pack("<4sHBBId9d3d3d", b"DPLG", version, 0, levels, hour, 3600 * (hour + 1), *totals, 0, 0, 0,
                       3600 * max(0, need - replicas), 3600, price) + levels * struct.pack("<2f", need, 3600 / levels)
    body = body.ljust(RECORD - 4, b"\0")
    return body + struct.pack("<I", zlib.crc32(body))


def write(path: pathlib.Path, records: dict[int, bytes]) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("wb") as file:
        for hour, data in records.items():
            file.seek(hour % RECORDS * RECORD)
            file.write(data)
