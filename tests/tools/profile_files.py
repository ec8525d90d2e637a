"""Writes profiling sweeps in every form that `dynaplan profile` reads, without NumPy.

The numbers are those of the specification's examples (traffic and profiles 2.2 and 2.3), so what interpolation has to
answer is known. Usage as a program: profile_files.py FOLDER writes the profiler's layout and a pre-swept tree."""

import json
import pathlib
import struct
import sys
import zipfile

MAX_KV_TOKENS = 100_000
PROMPTS = [(100, 20), (1000, 60), (2000, 110), (4000, 230), (8000, 520), (16000, 1300)]


def prefill() -> dict[str, list]:
    return {"prefill_isl": [isl for isl, _ in PROMPTS],
            "prefill_ttft": [float(ttft) for _, ttft in PROMPTS],
            "prefill_thpt_per_gpu": [isl / ttft * 1000 for isl, ttft in PROMPTS]}


def decode() -> dict[str, list]:
    loads = [(usage, context) for context in (350, 1000, 2500, 6000) for usage in (0.02, 0.25, 0.5, 0.9)]
    itl = [5 + 20 * usage + 0.0005 * context for usage, context in loads]
    return {"x_kv_usage": [usage for usage, _ in loads],
            "y_context_length": [float(context) for _, context in loads],
            "z_itl": itl,
            "z_thpt_per_gpu": [usage * MAX_KV_TOKENS / context / (ms / 1000) for (usage, context), ms in zip(loads, itl)],
            "max_kv_tokens": [MAX_KV_TOKENS]}


def npy(values: list, shape: tuple | None = None) -> bytes:
    if isinstance(values[0], str):
        width = max(map(len, values))
        descr, data = f"<U{width}", b"".join(v.encode("utf-32-le").ljust(4 * width, b"\0") for v in values)
    else:
        code = "q" if isinstance(values[0], int) else "d"
        descr, data = {"q": "<i8", "d": "<f8"}[code], struct.pack(f"<{len(values)}{code}", *values)
    header = repr({"descr": descr, "fortran_order": False, "shape": shape or (len(values),)})
    header += " " * (-(len(header) + 11) % 64) + "\n"
    return b"\x93NUMPY\x01\x00" + struct.pack("<H", len(header)) + header.encode() + data


def write_npz(path: pathlib.Path, arrays: dict[str, bytes], method: int = zipfile.ZIP_STORED) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(path, "w", method) as archive:
        for name, array in arrays.items():
            with archive.open(name + ".npy", "w", force_zip64=True) as member:  # as NumPy does
                member.write(array)


def write_sweep(folder: pathlib.Path) -> None:
    """As Dynamo's profiler leaves it."""
    for role, columns in (("prefill", prefill()), ("decode", decode())):
        write_npz(folder / f"selected_{role}_interpolation" / "raw_data.npz", {k: npy(v) for k, v in columns.items()})


def write_json(folder: pathlib.Path) -> None:
    """As a ConfigMap mounts it."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "prefill_raw_data.json").write_text(json.dumps(prefill()))
    (folder / "decode_raw_data.json").write_text(json.dumps({**decode(), "max_kv_tokens": MAX_KV_TOKENS}))


def write_pre_swept(tree: pathlib.Path) -> None:
    """Two configurations of one deployment: tensor parallelism 2, half as fast, and 1."""
    for role, columns in (("prefill", prefill()), ("decode", decode())):
        arrays = {}
        for name, values in columns.items():
            slower = [v * 2 if name in ("prefill_ttft", "z_itl") else v for v in values]
            arrays[name] = npy(slower + values, (2, len(values)))
        about = {"gpu_type": "h200_sxm", "model": "meta/llama-8b", "framework": "vllm", "framework_version": "0.10.1",
                 "dp": 1, "pp": 1, "block_size": 16, "max_batch_size": 256, "gpu_count": 1}
        arrays |= {name: npy([value] * 2, (2, 1)) for name, value in about.items()}
        arrays["tp"] = npy([2, 1], (2, 1))
        write_npz(tree / "h200_sxm" / "vllm" / "meta" / "llama-8b" / f"{role}.npz", arrays, zipfile.ZIP_DEFLATED)


if __name__ == "__main__":
    write_sweep(pathlib.Path(sys.argv[1]) / "profiling_results")
    write_pre_swept(pathlib.Path(sys.argv[1]) / "pre_swept_results")
