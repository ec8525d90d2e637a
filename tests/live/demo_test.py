"""Runs a copy of tools/demo on the built programs. Usage: demo_test.py DYNAPLAN LIVE_FLEET NODE_TABLE [--whole-week]

The set-up and ninja are stand-ins. Without --whole-week, the simulation stops after six hours.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/lint"))

import case_runner  # noqa: E402

DYNAPLAN, FLEET, NODE_TABLE = (pathlib.Path(sys.argv.pop(1)).resolve() for _ in range(3))
WHOLE_WEEK = sys.argv[1:2] == ["--whole-week"] and bool(sys.argv.pop(1))
MOST_LINES, MOST_COLUMNS = 50, 130

# As much as they print on a bare machine, and after a change to a meson.build.
PACKAGES = re.findall(r"^\w+ +\S+ +\S+ +(\S+) +build$", (ROOT / "tools/setup").read_text(), re.MULTILINE)
SETUP = f"echo tools/setup: installing {' '.join(PACKAGES)}"
NINJA = "seq -f 'Dependency %g found: YES' 100"


def with_value(flag: str, value: int) -> str:
    """Shell code that replaces the value of a flag among the arguments."""
    return f"""words=()
        for word; do [ "${{last:-}}" != {flag} ] || word={value}; words+=("$word"); last=$word; done
        set -- "${{words[@]}}"
        """


class Checkout:
    """`dynaplan`, `fleet` and `nodes` are shell code that runs before those programs."""

    def __init__(self, dynaplan: str = "", fleet: str = "", nodes: str = "", ninja: str = NINJA, minutes: int | None = 10):
        self.temporary = tempfile.TemporaryDirectory()
        self.root = pathlib.Path(self.temporary.name)
        self.folder = self.root / "build/demo"
        shorten = with_value("--minutes", minutes) if minutes else ""
        for path, code in {"tools/setup": SETUP, "bin/ninja": ninja, "build/tests/live_fleet": f'{fleet}\nexec "{FLEET}" "$@"',
                           "build/tests/node_table": f'{nodes}\nexec "{NODE_TABLE}" "$@"',
                           "build/src/app/dynaplan": f'{shorten}{dynaplan}\nexec "{DYNAPLAN}" "$@"'}.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(f"#!/usr/bin/env bash\n{code}\n")
            (self.root / path).chmod(0o755)
        (self.root / "tools/rigs").mkdir()
        for path in "tools/demo", "tools/rigs/demo_text.py":
            shutil.copy(ROOT / path, self.root / path)
        self.process = subprocess.Popen([self.root / "tools/demo"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                        env=os.environ | {"PATH": f"{self.root}/bin:{os.environ['PATH']}"})
        self.output = ""

    def finished(self) -> "Checkout":
        if self.process.returncode is None:
            self.output = self.process.communicate()[0]
        return self

    def close(self) -> None:
        self.finished().temporary.cleanup()


class Demo(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        # The runs mostly wait, so they start together.
        differing_replay = f'[ "$1" != replay ] || {{ "{DYNAPLAN}" "$@"; exit 3; }}'
        cls.runs = {
            "plain": Checkout(minutes=None if WHOLE_WEEK else 360),
            "no orders arrive": Checkout(fleet=with_value("--seconds", 15) + "exec </dev/null"),
            "replay differs": Checkout(dynaplan=differing_replay),
            "simulation fails": Checkout(dynaplan='[ "$1" != simulate ] || { echo planted fault >&2; exit 2; }', nodes="exit"),
            "nodes fail": Checkout(nodes="echo planted fault; exit 2"),
            "build fails": Checkout(ninja="echo planted fault; exit 1"),
        }
        for run in cls.runs.values():
            cls.addClassCleanup(run.close)

    def plain(self) -> Checkout:
        run = self.runs["plain"].finished()
        self.assertEqual(run.process.returncode, 0, run.output)
        return run

    def expect_failure(self, name: str, message: str) -> None:
        run = self.runs[name].finished()
        self.assertEqual(run.process.returncode, 1, run.output)
        self.assertRegex(run.output, message)
        self.assertNotIn("Next steps", run.output)

    def test_it_prints_at_most_50_lines_of_ordinary_width(self) -> None:
        output = self.plain().output
        self.assertGreater(len(PACKAGES), 20)
        self.assertLessEqual(len(output.splitlines()), MOST_LINES, output)
        self.assertEqual([line for line in output.splitlines() if len(line) > MOST_COLUMNS], [])

    def test_it_speaks_of_replicas_and_not_of_roles(self) -> None:
        self.assertNotRegex(self.plain().output, "(?i)decode|prefill|FPM|acknowledg|endpoint")

    def test_it_shows_the_replicas_and_each_replayed_decision(self) -> None:
        run = self.plain()
        self.assertRegex(run.output, r"(?s)1 replica is ready.*\d replicas are ready")
        decisions = json.loads((run.folder / "replay.json").read_text())["decisions"]
        self.assertEqual(re.findall(r"\d -> (\d+)$", run.output, re.MULTILINE), [str(each["decode"]) for each in decisions])

    def test_each_cost_stands_beside_its_attainment_and_comes_from_the_simulation(self) -> None:
        run = self.plain()
        week = json.loads((run.folder / "week.json").read_text())
        self.assertEqual(week["length_s"], 3600 * (168 if WHOLE_WEEK else 6))
        rows = {row["name"]: row for row in week["costs"]["rows"]}
        own = round(rows["dynaplan"]["gpu_hours"])
        for label, name in ("Dynaplan", "dynaplan"), ("A fixed fleet", "fixed fleet"), ("An HPA", "HPA at 70 %"):
            cells = rf"^ +{label}.*?  +(\d+) +([\d.]+)%(?: +(-?\d+) .*)?$"
            hours, attainment, saving = re.search(cells, run.output, re.MULTILINE).groups()
            self.assertEqual(int(hours), round(rows[name]["gpu_hours"]))
            self.assertAlmostEqual(float(attainment), 100 * rows[name]["attainment"], delta=0.01)
            self.assertEqual(int(saving or 0), int(hours) - own)
        self.assertGreaterEqual(rows["fixed fleet"]["attainment"], 0.99)
        self.assertRegex(run.output, rf"yardstick.*hindsight.* {round(rows['tuned HPA']['gpu_hours'])} GPU-hours, with [\d.]+%")

    def test_the_bill_of_the_nodes_is_lower_than_under_hpas(self) -> None:
        part = self.plain().output.split("\n4. ")[1]
        hpa, default, whole_nodes = map(int, re.findall(r"(\d+) GPU-hours, with [\d.]+%", part))
        self.assertLess(max(default, whole_nodes), hpa)

    def test_the_files_that_it_names_exist(self) -> None:
        run = self.plain()
        paths = set(re.findall(r"\b(?:build|docs)/[\w/.]*\w", run.output))
        self.assertLessEqual({"build/demo/report.html", "build/demo/compared.html", "docs/guides/vllm.md"}, paths)
        self.assertEqual([path for path in paths if not ((ROOT if path.startswith("docs") else run.root) / path).exists()], [])

    def test_it_fails_if_the_fleet_did_not_grow(self) -> None:
        self.expect_failure("no orders arrive", "tools/demo: the fleet did not scale")

    def test_it_fails_if_the_replay_differs(self) -> None:
        self.expect_failure("replay differs", "tools/demo: the replay did not repeat")

    def test_it_shows_why_the_simulation_or_the_build_failed(self) -> None:
        self.expect_failure("simulation fails", "planted fault")
        self.expect_failure("nodes fail", "planted fault")
        self.expect_failure("build fails", "planted fault")


if __name__ == "__main__":
    case_runner.run()
