"""Runs real vLLM with random weights on one NVIDIA GPU, and compares what Dynaplan states with what a client measures."""

import argparse
import contextlib
import fcntl
import importlib.util
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from base_rig.installation import Unavailable, install
from base_rig.isolation import enter_network_namespace
from base_rig.probe import wait_for

from . import bundle, capacity, loop, report
from .engine import LEVELS, Engine
from .gpu import IMITATED, Gpu, read_gpu
from .models import MEASURED
from .phase import Overrun, Phase, Trial
from .replicas import Vllm

ROOT = Path(__file__).resolve().parents[3]
PHASES = ("llama-8b", "loop", "qwen-30b-a3b", "qwen-32b")
LIMIT_S = 1200
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
RELEASE_S = 20  # for the driver to free the memory of the previous phase


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/demo --gpu", description=__doc__, allow_abbrev=False)
    parser.add_argument("phases", nargs="*", metavar="PHASE", help="loop scales a fleet, and the others measure a model's capacity: "
                        f"{', '.join(PHASES)} (default: all that fit into the GPU's memory)")
    parser.add_argument("--out", type=Path, default=ROOT / "build/demo-gpu", metavar="DIR",
                        help="a phase replaces DIR/PHASE and its archive DIR/PHASE.tar.xz (default: build/demo-gpu)")
    parser.add_argument("--limit", type=int, default=LIMIT_S, metavar="SECONDS",
                        help=f"the time for each phase (default: {LIMIT_S})")
    parser.add_argument("--level", choices=LEVELS, help="with torch.compile and CUDA graphs, with only the graphs, or with neither "
                        "(default: the first that starts; loop skips compiled)")
    parser.add_argument("--seed", type=int, default=1, metavar="N", help="for arrivals and prompts (default: 1)")
    parser.add_argument("--rehearse", action="store_true", help="run tiny models on the CPU, which tests the trial and measures nothing")
    parser.add_argument("--host-network", action="store_true",
                        help="run without a network namespace, which most containers forbid; other hosts can then reach PyTorch's port")
    source = parser.add_mutually_exclusive_group()
    source.add_argument("--program", type=Path, metavar="FILE", help="use this dynaplan instead of building one")
    source.add_argument("--bundle", type=Path, metavar="FILE", help="take Dynaplan and vLLM from this bundle, and download nothing")
    parser.add_argument("--pack", type=Path, metavar="FILE", help="only write a bundle for a host without a network")
    options = parser.parse_intermixed_args()
    if unknown := [name for name in options.phases if name not in PHASES]:
        parser.error(f"unknown phase '{unknown[0]}'; choose from {', '.join(PHASES)}")
    if not 1 <= options.limit <= 86400:
        parser.error("--limit must be from 1 to 86400 seconds")
    if options.program and not (options.program.is_file() and os.access(options.program, os.X_OK)):
        parser.error(f"--program: {options.program} is not a program")
    if options.pack and any(value != parser.get_default(name) and value != [] for name, value in vars(options).items()
                            if name not in ("pack", "program")):
        parser.error("--pack runs no phase, so it takes no other argument than --program")
    return options


def engine_for(name: str, gpu: Gpu) -> Engine:
    return loop.engine_for(gpu.free_bytes) if name == "loop" else capacity.engine_for(MEASURED[name], gpu.free_bytes)


def fitting(names: list[str], gpu: Gpu) -> list[str]:
    """A phase that was asked for must fit. By default, those that do not are left out."""
    chosen = []
    for name in names or PHASES:
        try:
            engine_for(name, gpu)
            chosen.append(name)
        except Unavailable as error:
            if names:
                raise
            print(f"Leaving out {name}: {error}.")
    if not chosen:
        raise Unavailable(f"no phase fits into the memory of {gpu.name}")
    return list(dict.fromkeys(chosen))


def build() -> Path:
    print("Building (the first time takes a few minutes) ...")
    bundle.run(ROOT / "tools/setup", "--for", "build")
    if subprocess.run(["ninja", "--quiet", "-C", ROOT / "build", "src/app/dynaplan"], check=False).returncode:
        raise Unavailable("the build failed; see its message above")
    return ROOT / "build/src/app/dynaplan"


def prepare(options: argparse.Namespace, scratch: Path) -> tuple[Path, Vllm]:
    """Returns Dynaplan, and vLLM."""
    python = install("gpu").python if options.rehearse else Path(sys.executable)
    if options.bundle:
        program, site = bundle.unpack(options.bundle, scratch)
        if not options.rehearse and (not sys.version.startswith(bundle.PYTHON + ".") or not importlib.util.find_spec("torch")):
            raise Unavailable(f"a bundle needs Python {bundle.PYTHON} with PyTorch 2.11, and {python} is not that. Put one first in PATH")
        return program, Vllm(python, site, options.rehearse)
    vllm = Vllm(python, None)
    if options.rehearse or not importlib.util.find_spec("vllm"):
        installation = install("gpu")
        vllm = Vllm(installation.python, installation.prefix / "site", options.rehearse)
    return (options.program or build()).absolute(), vllm


@contextlib.contextmanager
def exclusive(folder: Path) -> Iterator[None]:
    try:
        folder.mkdir(parents=True, exist_ok=True)
        lock = open(folder / ".lock", "w")
    except OSError as error:
        raise Unavailable(f"cannot write to the directory {folder} ({error.strerror}). Choose another with --out") from error
    with lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            raise Unavailable(f"another trial is writing to {folder}. Wait for it to end") from error
        yield


def run_phase(trial: Trial, name: str, first: Gpu) -> bool:
    """Returns whether it ran to its end."""
    print(f"\n== {name} ==")
    gpu = first
    if not trial.vllm.rehearsal:
        wait_for(lambda: read_gpu().free_bytes >= 0.99 * first.free_bytes, RELEASE_S)
        gpu = read_gpu()
    phase = Phase(trial, name, gpu)
    try:
        with contextlib.suppress(Unavailable, Overrun, ChildProcessError, TimeoutError), phase.running():
            (loop if name == "loop" else capacity).run(phase, engine_for(name, gpu))
    finally:
        print("\n".join(report.lines(phase.results)))
        if failure := phase.results.get("failure"):
            print(f"tools/demo: the phase {name} failed: {failure}. Its logs and any results are in {phase.folder}.", file=sys.stderr)
    return not failure


def run(options: argparse.Namespace) -> int:
    if options.pack:
        site = install("gpu").prefix / "site"
        program = options.program or build()
        print("Packing (this takes about a minute) ...")
        bundle.pack(program, site, options.pack)
        print(f"{options.pack} has {options.pack.stat().st_size / 2 ** 20:.1f} MiB.")
        return 0
    gpu = IMITATED if options.rehearse else read_gpu()
    names = fitting(options.phases, gpu)
    with exclusive(options.out), tempfile.TemporaryDirectory() as scratch:
        program, vllm = prepare(options, Path(scratch))
        if not options.host_network:
            try:
                enter_network_namespace()
            except Unavailable as error:
                raise Unavailable(f"{error}. In a container that has a network of its own, add --host-network") from error
        trial = Trial(program, vllm, options.out.absolute(), options.level, options.limit, options.seed)
        ended = [run_phase(trial, name, gpu) for name in names]
    if options.rehearse:
        print("\nThis was a rehearsal with tiny models on the CPU. Its figures say nothing about a GPU.")
    print(f"\nThe results, logs and recordings are in {options.out}.")
    return 0 if all(ended) else 1


def stop_once(number: int, _: object) -> None:
    """A further signal must not interrupt the saving of the results."""
    for each in STOP_SIGNALS:
        signal.signal(each, signal.SIG_IGN)
    sys.exit(128 + number)


def main() -> int:
    options = parse()
    for number in STOP_SIGNALS:
        signal.signal(number, stop_once)
    try:
        return run(options)
    except (Unavailable, OSError) as error:
        sys.exit(f"tools/demo: {error}.")


if __name__ == "__main__":
    sys.exit(main())
