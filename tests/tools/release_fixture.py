#!/usr/bin/env python3
"""Runs a program on a stand-in cluster for about 5 minutes, and packs all that it stored into a new folder for tests/stored.

Prints the SHA-256 of the folder. `expected.json` has the figures that this program shows for the files."""

import argparse
import hashlib
import json
import lzma
import pathlib
import shutil
import socket
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))

from release_fleet import CHAT, CODE, EARLIER_HOURS, GONE, SETTINGS, ReleaseFleet, begin, use_new_features  # noqa: E402

from journal_text import segment_bytes  # noqa: E402
from ledger_records import this_hour  # noqa: E402

# Few ticks and scrapes keep the journals small.
SLOW = {"load_adjustment_interval": 5, "scrape.interval_s": 2.5, "report_interval_hours": 0.02, "report_output_dir": "reports"}
PACKED = (".journal", ".ledger", ".load", ".decided", ".nodes", ".teams")
AMOUNTS = ("hours", "gpu_hours", "need_gpu_hours", "cost", "requests", "requests_in_time", "tokens", "batch_tokens", "useful_ratio",
           "batch_ratio", "advisory_hours")


def send_bursts(fleet: ReleaseFleet) -> None:
    serving = fleet.workloads[CODE].serving
    calm = serving.rate
    for _ in range(2):
        for serving.rate, ticks in (2.2 * calm, 3), (calm, 9):
            fleet.wait_ticks(CODE, ticks)


def figures_of(fleet: ReleaseFleet, first_hour: int) -> dict:
    """Of the stopped planner's files."""
    hours = [first_hour - EARLIER_HOURS, this_hour() + 1]
    period = ("--journal", "journal", "--from", 3600 * hours[0], "--to", 3600 * hours[1])
    replays = {name: fleet.query("replay", f"journal/{name}")["summary"] for name in (CHAT, CODE, GONE, "_budget")}
    whole = fleet.query("usage", *period)
    usage = {row["name"]: row for row in whole["deployments"]}
    return {"hours": hours, "nodes": {key: whole["nodes"][key] for key in ("hours", "model_node_hours", "paid", "warnings")},
            "effects": {name: summary["effects_verified"] for name, summary in replays.items()},
            "reports": {name: replays[name]["fpm"]["taken"] for name in usage},
            "usage": {name: {key: row.get(key) for key in AMOUNTS} for name, row in usage.items()},
            "decided": {name: fleet.query("decisions", "list", name, *period)["deployments"][0]["decisions"] for name in (CHAT, CODE)}}


def learned_by(fleet: ReleaseFleet) -> dict:
    """What a planner shows that starts from a copy of the files, and hears of no request."""
    with tempfile.TemporaryDirectory() as scratch:
        original, fleet.folder = fleet.folder, shutil.copytree(fleet.folder, pathlib.Path(scratch) / "copy")
        for workload in fleet.workloads.values():
            workload.serving.pages.clear()
        fleet.start(fleet.dynaplan)
        learned = {name: {metric: fleet.metric(name, metric) for metric in ("model_samples", "startup_seconds")} for name in (CHAT, CODE)}
        schedules = fleet.wait_for(lambda: fleet.schedules(CHAT), "the event is read")
        fleet.stop()
        fleet.folder = original
    return {"learned": learned, "schedules": schedules}


def contents_of(fleet: ReleaseFleet, first_hour: int) -> dict[str, bytes]:
    folder = fleet.folder
    paths = [folder / "planner.json", *folder.glob("journal/**/*"), *folder.glob("decisions/*/decisions")]
    contents = {str(path.relative_to(folder)): path.read_bytes() for path in paths if path.is_file()}
    # A report is large, and only its last line is read again.
    report = min(folder.glob(f"reports/{CHAT}/*.html"))
    contents[str(report.relative_to(folder))] = b"\n" + report.read_bytes().splitlines(keepends=True)[-1]
    objects = json.dumps([one for kind in ("Node", "Deployment", "Lease") for one in fleet.cluster.objects(kind)], indent=1)
    expected = json.dumps(figures_of(fleet, first_hour) | learned_by(fleet), indent=1)
    contents |= {"cluster.json": f"{objects}\n".encode(), "expected.json": f"{expected}\n".encode()}
    for name, data in contents.items():
        text = segment_bytes(folder / name) if name.endswith(".journal") else data
        for private in str(folder), str(fleet.dynaplan.parent) + "/", f'"{socket.gethostname()}"':
            assert private.encode() not in text, f"{name} contains {private}"
    return contents


def write_packed(contents: dict[str, bytes], out: pathlib.Path) -> str:
    packed = dict((f"{name}.xz", lzma.compress(data)) if name.endswith(PACKED) else (name, data) for name, data in contents.items())
    for name, data in packed.items():
        (out / name).parent.mkdir(parents=True, exist_ok=True)
        (out / name).write_bytes(data)
    return hashlib.sha256(b"".join(name.encode() + packed[name] for name in sorted(packed))).hexdigest()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("dynaplan", type=pathlib.Path, help="the program")
    parser.add_argument("out", type=pathlib.Path, help="a folder that does not exist yet")
    arguments = parser.parse_args()
    if not arguments.dynaplan.is_file():
        parser.error(f"{arguments.dynaplan} is not a file; give the path of the built program")
    if arguments.out.exists():
        parser.error(f"{arguments.out} exists, and a fixture is never regenerated; choose a new folder")
    with tempfile.TemporaryDirectory() as scratch, ReleaseFleet(pathlib.Path(scratch), SETTINGS | SLOW) as fleet:
        first_hour = this_hour()
        begin(fleet, arguments.dynaplan.resolve())
        send_bursts(fleet)
        use_new_features(fleet)
        print(write_packed(contents_of(fleet, first_hour), arguments.out))


if __name__ == "__main__":
    main()
