"""Reads journal segments as proto/journal.md describes them, for tests that search their JSON."""

import pathlib
import struct
import zlib

BLOCK = 7


def segment_bytes(path: pathlib.Path) -> bytes:
    """The segment with its blocks decompressed. A record that is still being written is left out."""
    data, stream = path.read_bytes(), zlib.decompressobj(-zlib.MAX_WBITS)
    start = 18 + struct.unpack_from("<I", data, 14)[0]
    parts = [data[:start]]
    while True:
        body, length = start + 7, 0
        for index, byte in enumerate(data[body:body + 10]):
            body, length = body + 1, length | (byte & 127) << 7 * index
            if byte < 128:
                break
        end = body + length
        if end > len(data) or length == 0 and end == len(data):
            return b"".join(parts)
        parts.append(stream.decompress(data[body:end] + b"\0\0\xff\xff") if data[start + 6] == BLOCK else data[start:end])
        start = end


def journal_text(folder: pathlib.Path) -> str:
    return b"".join(map(segment_bytes, sorted(folder.glob("*.journal")))).decode("latin-1")
