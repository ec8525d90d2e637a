"""Generates a 15 MB Llama model with random weights in the GGUF format, version 3.

Its output is meaningless, but the engine queues, batches and computes as it does for any other model.
"""
import random
import struct
from collections.abc import Iterator, Sequence

WIDTH, HIDDEN_WIDTH, HEADS, LAYERS, CONTEXT = 256, 768, 4, 4, 4096
WORD_TOKENS = range(259, 512)  # after three control tokens and 256 byte tokens

ALIGNMENT = 32
UINT32, INT32, FLOAT32, STRING, ARRAY = 4, 5, 6, 8, 9  # metadata types
NORMAL, UNKNOWN, CONTROL, BYTE = 1, 2, 3, 6  # token types
TENSOR_FLOAT32 = 0  # 16-bit floats are several times slower without vector instructions

Tensor = tuple[str, tuple[int, ...], bytes]  # name, dimensions (columns first), data


def pack(kind: int, value: str | float) -> bytes:
    if isinstance(value, str):
        encoded = value.encode()
        return struct.pack("<Q", len(encoded)) + encoded
    return struct.pack({UINT32: "<I", INT32: "<i", FLOAT32: "<f"}[kind], value)


def scalar(key: str, kind: int, value: str | float) -> bytes:
    return pack(STRING, key) + pack(UINT32, kind) + pack(kind, value)


def array(key: str, kind: int, values: Sequence[str | float]) -> bytes:
    return pack(STRING, key) + struct.pack("<IIQ", ARRAY, kind, len(values)) + b"".join(pack(kind, value) for value in values)


def pad(data: bytes) -> bytes:
    return data + bytes(-len(data) % ALIGNMENT)


def metadata() -> list[bytes]:
    tokens = ["<unk>", "<s>", "</s>"] + [f"<0x{byte:02X}>" for byte in range(256)] + [f"\u2581w{token}" for token in WORD_TOKENS]
    return [
        scalar("general.architecture", STRING, "llama"),
        scalar("general.name", STRING, "tiny-random"),
        scalar("llama.context_length", UINT32, CONTEXT),
        scalar("llama.embedding_length", UINT32, WIDTH),
        scalar("llama.feed_forward_length", UINT32, HIDDEN_WIDTH),
        scalar("llama.block_count", UINT32, LAYERS),
        scalar("llama.attention.head_count", UINT32, HEADS),
        scalar("llama.attention.layer_norm_rms_epsilon", FLOAT32, 1e-5),
        scalar("tokenizer.ggml.model", STRING, "llama"),
        array("tokenizer.ggml.tokens", STRING, tokens),
        array("tokenizer.ggml.scores", FLOAT32, [0.0] * len(tokens)),
        array("tokenizer.ggml.token_type", INT32, [UNKNOWN, CONTROL, CONTROL] + [BYTE] * 256 + [NORMAL] * len(WORD_TOKENS)),
    ]


def tensors() -> Iterator[Tensor]:
    rng = random.Random(1)
    # Fixing the high byte except for the sign keeps each weight's magnitude between 1/128 and 1/32.
    high_bytes = bytes(byte & 0x80 | 0x3C for byte in range(256))

    def matrix(name: str, columns: int, rows: int, zero_rows: int = 0) -> Tensor:
        weights = bytearray(rng.randbytes(4 * columns * (rows - zero_rows)))
        weights[3::4] = weights[3::4].translate(high_bytes)
        return name, (columns, rows), bytes(4 * columns * zero_rows) + weights

    def ones(name: str) -> Tensor:
        return name, (WIDTH,), pack(FLOAT32, 1.0) * WIDTH

    yield matrix("token_embd", WIDTH, WORD_TOKENS.stop)
    for layer in range(LAYERS):
        yield ones(f"blk.{layer}.attn_norm")
        for part in ("q", "k", "v", "output"):
            yield matrix(f"blk.{layer}.attn_{part}", WIDTH, WIDTH)
        yield ones(f"blk.{layer}.ffn_norm")
        yield matrix(f"blk.{layer}.ffn_gate", WIDTH, HIDDEN_WIDTH)
        yield matrix(f"blk.{layer}.ffn_up", WIDTH, HIDDEN_WIDTH)
        yield matrix(f"blk.{layer}.ffn_down", HIDDEN_WIDTH, WIDTH)
    yield ones("output_norm")
    # The likeliest token is always a word, so the engine never holds back an incomplete UTF-8 sequence.
    yield matrix("output", WIDTH, WORD_TOKENS.stop, zero_rows=WORD_TOKENS.start)


def generate() -> bytes:
    index, data = [], bytearray()
    for name, dimensions, weights in tensors():
        layout = struct.pack(f"<I{len(dimensions)}QIQ", len(dimensions), *dimensions, TENSOR_FLOAT32, len(data))
        index.append(pack(STRING, name + ".weight") + layout)
        data += pad(weights)
    entries = metadata()
    header = b"GGUF" + struct.pack("<IQQ", 3, len(index), len(entries))
    return pad(header + b"".join(entries + index)) + data
