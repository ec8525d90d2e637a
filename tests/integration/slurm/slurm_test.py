"""The Slurm example, as its page shows it, with a real slurmctld and slurmd in a network namespace."""

import contextlib
import fcntl
import getpass
import json
import pathlib
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / folder) for folder in ("tools/rigs", "tests/docs", "tests/integration/kubernetes")]

import foreign  # noqa: E402

foreign.need_modules("msgpack", "zmq")

import manual  # noqa: E402
from base_rig.installation import Unavailable, require_programs  # noqa: E402
from base_rig.probe import call, get  # noqa: E402
from base_rig.processes import Processes  # noqa: E402
from fpm_engine import LIGHT, OVERLOAD  # noqa: E402
from terminal import Terminal, run_isolated_tests  # noqa: E402

EXAMPLE = "docs/examples/slurm"
API_PORT = 9086
SIOCSIFADDR = 0x8916
SLOTS = 4  # the budget of the example

# Nobody else is in the namespace, so it needs no authentication. Nothing outside the folder is written, also no cgroup.
SLURM_CONF = """
ClusterName=test
SlurmctldHost={host}(127.0.0.1)
SlurmUser={user}
SlurmdUser={user}
AuthType=auth/none
CredType=cred/none
ProctrackType=proctrack/pgid
TaskPlugin=task/none
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SlurmdParameters=config_overrides
MailProg=/bin/true
StateSaveLocation={folder}/state
SlurmdSpoolDir={folder}/spool
SlurmctldPidFile={folder}/slurmctld.pid
SlurmdPidFile={folder}/slurmd.pid
NodeName=localhost NodeAddr=127.0.0.1 CPUs={slots}
PartitionName=all Nodes=localhost Default=YES
"""

# The model's name is the path of a file with the load of each engine.
VLLM = """#!{python} -B
import json, os, pathlib, sys, threading
sys.path.append({support!r})
from fpm_engine import FpmEngine
load = pathlib.Path(sys.argv[2])
FpmEngine("tcp://127.0.0.1:" + os.environ["DYN_FORWARDPASS_METRIC_PORT"], os.environ["DYN_FPM_WORKER_ID"],
          lambda: json.loads(load.read_text()))
threading.Event().wait()
"""


def install_slurm() -> None:
    if subprocess.run([ROOT / "tools/setup", "--for", "slurm"], check=False).returncode:
        raise Unavailable("tools/setup --for slurm failed; see its message above")
    require_programs("slurmctld", "slurmd", "sbatch")


def add_loopback_address() -> None:
    """Slurm resolves addresses with AI_ADDRCONFIG, for which 127.0.0.1 alone does not count as IPv4."""
    with socket.socket() as control:
        fcntl.ioctl(control, SIOCSIFADDR, struct.pack("16sH2x4s16x", b"lo:1", socket.AF_INET, socket.inet_aton("127.0.0.2")))


class SlurmExample(unittest.TestCase):
    def setUp(self) -> None:
        add_loopback_address()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "slurm.conf").write_text(
            SLURM_CONF.format(host=socket.gethostname().partition(".")[0], user=getpass.getuser(), folder=self.folder, slots=SLOTS))
        (self.folder / "cgroup.conf").write_text("CgroupPlugin=cgroup/v1\n")  # That of v2 would call systemd.
        self.variables = {"SLURM_CONF": str(self.folder / "slurm.conf")}
        self.slurm = self.enterContext(contextlib.closing(Processes(self.folder, self.variables)))
        self.slurm.start("slurmctld", ["slurmctld", "-D"])
        self.slurm.start("slurmd", ["slurmd", "-D", "-N", "localhost"])
        manual.until(lambda: self.slurm.run(["sinfo", "--noheader", "--format=%T"]).stdout.strip() == "idle", self.logs, every_s=0.5)
        self.addCleanup(self.cancel_jobs)

    def logs(self) -> str:
        return "".join(f"\n{log.name}:\n{log.read_text()[-3000:]}" for log in [*self.folder.glob("*.log"), *self.folder.glob("*/*.out")])

    def jobs(self, states: str) -> set[str]:
        return set(self.slurm.run(["squeue", "--noheader", "--format=%A", f"--states={states}"]).stdout.split())

    def cancel_jobs(self) -> None:
        self.slurm.run(["scancel", "--me"])
        manual.until(lambda: not self.jobs("pending,running,completing"), self.logs, every_s=0.5)

    def set_load(self, load: tuple[int, int]) -> None:
        (self.folder / "next").write_text(json.dumps(load))
        (self.folder / "next").replace(self.folder / "load")

    def expect_fleet(self, running: int) -> None:
        """Slurm has this many jobs, the file lists those that run, and the planner hears each of them."""
        def holds() -> bool:
            state, jobs = json.loads(get(API_PORT, "/v1/state") or "{}"), self.jobs("running")
            return bool(state) and len(jobs) == running and not self.jobs("pending") and state["bus"]["reason"] == "" and \
                jobs <= {engine["worker_id"] for engine in state["engines"]} and \
                len((self.folder / "example/endpoints.txt").read_text().splitlines()) == running
        manual.until(holds, lambda: self.logs() + get(API_PORT, "/v1/status"), bound_s=600, every_s=0.5)

    def open_terminal(self) -> Terminal:
        example = shutil.copytree(ROOT / EXAMPLE, self.folder / "example")
        (example / "vllm").write_text(VLLM.format(python=sys.executable, support=str(ROOT / "tests/support")))
        (example / "vllm").chmod(0o755)
        self.set_load(LIGHT)
        variables = {**self.variables, "MODEL": str(self.folder / "load"), "PATH": f"{example}:{manual.environment()['PATH']}"}
        return self.enterContext(Terminal(example, self.folder / "terminal.log", variables))

    def test_waiting_jobs_go_first_and_a_repeated_decision_changes_nothing(self) -> None:
        terminal = self.open_terminal()
        terminal.type(*["DYNAPLAN_DECODE=6 DYNAPLAN_REMOVE_DECODE_WORKERS= ./scale.sh"] * 2)
        manual.until(lambda: self.jobs("running") == {"1", "2", "3", "4"}, self.logs, every_s=0.5)
        self.assertEqual(self.jobs("pending"), {"5", "6"})
        terminal.type(*["DYNAPLAN_DECODE=2 DYNAPLAN_REMOVE_DECODE_WORKERS='99 2' ./scale.sh"] * 2)
        self.assertEqual(self.jobs("pending,running"), {"1", "3"})

    def test_jobs_follow_the_load_up_and_down(self) -> None:
        terminal = self.open_terminal()
        *commands, watch = [text for place, text in manual.commands() if place.startswith(EXAMPLE)]
        terminal.type(*commands, watch + " &")
        self.expect_fleet(1)
        self.set_load(OVERLOAD)
        self.expect_fleet(SLOTS)
        self.set_load(LIGHT)
        self.assertEqual(call("PATCH", API_PORT, "/v1/config", '{"scale_down_window_s": 1}')[0], 200)
        self.expect_fleet(1)
        decisions = json.loads(get(API_PORT, "/v1/decisions"))["decisions"]
        print([(one["decode"], one["state"], one["remove_workers"]["decode"]) for one in decisions])
        self.assertEqual({one["state"] for one in decisions}, {"acknowledged"})
        named = {worker for one in decisions for worker in one["remove_workers"]["decode"]}
        self.assertTrue(named and not named & self.jobs("running"), decisions)


if __name__ == "__main__":
    run_isolated_tests(install_slurm)
