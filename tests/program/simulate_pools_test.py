"""`dynaplan simulate` with pools. Usage: simulate_pools_test.py DYNAPLAN SOURCE_ROOT"""

import json
import lzma
import os
import pathlib
import pty
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree
from typing import Any

DYNAPLAN, ROOT = (pathlib.Path(path).resolve() for path in sys.argv[1:3])
sys.argv = sys.argv[:1]
sys.path.insert(0, str(ROOT / "tests" / "lint"))

import case_runner  # noqa: E402

POOLS = [{"name": "spot", "price": 2}, {"name": "on-demand", "price": 7}]
LOAD = ("constant", "--rate", "12", "--minutes", "20", "--seeds", "1", "--startup", "30", "--router", "least-requests")


class SimulatePools(unittest.TestCase):
    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.folder = pathlib.Path(scratch.name)

    def simulate(self, *words: str, pools: Any = POOLS, code: int = 0, **config: Any) -> subprocess.CompletedProcess[str]:
        config = {"mode": "agg", "ttft": 1000, "max_gpu_budget": -1} | ({"pools": pools} if pools else {}) | config
        if not any("baselines" in word for word in words):
            words += ("--baselines=pools",)
        done = subprocess.run([DYNAPLAN, "simulate", *LOAD, "--config", json.dumps(config), *words], cwd=self.folder,
                              capture_output=True, text=True, timeout=600)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def summary(self, *words: str, **config: Any) -> Any:
        return json.loads(self.simulate("--json", *words, **config).stdout)

    def test_the_mix_is_compared_with_each_pool_alone(self) -> None:
        (self.folder / "a,b.csv").write_text("minutes,replicas\n10,0\n")
        said = self.summary("--pool", "spot=stock=a,b.csv,startup=20")
        mix, spot, on_demand = said["rows"]
        self.assertEqual([spot["pool"], on_demand["pool"]], ["spot", "on-demand"])
        self.assertAlmostEqual(spot["attainment"], 0.5, delta=0.05)
        self.assertGreater(mix["attainment"], 0.85)
        self.assertAlmostEqual(spot["cost_per_hour"], 2 * 3 * spot["gpu_hours"], delta=0.01)
        self.assertAlmostEqual(mix["cost_per_hour"], sum(p["price"] * p["mean_replicas"] for p in said["pools"]["mix"]), delta=0.01)
        self.assertEqual(said["pools"]["best_alone"], "on-demand")
        self.assertAlmostEqual(said["pools"]["saving"], 1 - mix["cost_per_hour"] / on_demand["cost_per_hour"], delta=0.001)
        self.assertEqual(said["pools"]["mix"][0]["ready"][-1], [600, 0])
        self.assertEqual(said["inputs"]["pools.spot.startup"]["value"], 20)

    def test_a_slower_pool_needs_more_replicas_and_names_stay_text(self) -> None:
        name = "<b>a=b,c"
        pools = [POOLS[0], {"name": name, "price": 1}]
        _, fast, slow = self.summary("--pool", name + "=speed=0.5", pools=pools)["rows"]
        self.assertGreater(slow["gpu_hours"], 1.5 * fast["gpu_hours"])
        text = self.simulate("--html", "page.html", pools=pools).stdout
        self.assertIn(name + " alone", text)
        self.assertIn("The mix costs", text)
        self.assertNotIn(name, (self.folder / "page.html").read_text())

    def test_the_static_fleet_and_keda_get_the_pool_that_does_best_alone(self) -> None:
        capped = [POOLS[0] | {"max_replicas": 1}, POOLS[1]]
        for pools, words, name, price in ((POOLS[1:], (), "on-demand", 7), (POOLS, ("--pool", "spot=speed=0.5"), "spot", 2),
                                          (capped, (), "on-demand", 7), ([{"name": "only"}], ("--set", "price=3"), "only", 3)):
            with self.subTest(pools):
                costs = self.summary("--baselines=costs", *words, pools=pools)["costs"]
                self.assertIn(f"use only {name}.", costs["text"])
                self.assertEqual((costs["priced"], len(costs["rows"])), (True, 7))
                for row in costs["rows"][1:]:
                    self.assertAlmostEqual(row["cost"], price * row["gpu_hours"], delta=0.001)
                mix, fixed, keda = costs["rows"][:3]
                self.assertGreaterEqual(fixed["attainment"], mix["attainment"] - 0.01)
                self.assertGreater(keda["changes_per_hour"], 0)

    def test_the_static_fleet_and_keda_keep_the_maximum_of_their_pool(self) -> None:
        for row in self.summary("--baselines=all", pools=[POOLS[0] | {"max_replicas": 1}])["costs"]["rows"]:
            self.assertAlmostEqual(row["cost"], 2 * 20 / 60, delta=0.001)

    def test_dates_of_a_stock_file_follow_the_start_time(self) -> None:
        (self.folder / "stock.csv").write_text("2030-03-01 18:00,9\n2030-03-01 18:15,0\n")
        for words, gone_s in (((), 900), (("--start-time", "2030-03-01T18:10"), 300)):
            said = self.summary("--no-baselines", "--pool", "spot=stock=stock.csv", *words)
            self.assertEqual((len(said["rows"]), said["pools"]["mix"][0]["ready"][-1]), (1, [gone_s, 0]))

    def test_only_pools_with_a_rival_run_alone_and_without_prices_gpu_hours_count(self) -> None:
        said = self.summary(mode="disagg", pools=[{"name": "p", "role": "prefill", "gpus": 2}, {"name": "a"}, {"name": "b"}])
        self.assertEqual([row.get("pool") for row in said["rows"]], [None, "a", "b"])
        self.assertAlmostEqual(said["rows"][0]["cost_per_hour"], 3 * said["rows"][0]["gpu_hours"], delta=0.01)

    def test_the_prices_of_one_role_count_if_the_other_has_none(self) -> None:
        said = self.summary(mode="disagg", pools=[{"name": "p", "role": "prefill"}, *POOLS])
        self.assertEqual([pool["price"] for pool in said["pools"]["mix"]], [1, 2, 7])

    def test_a_journal_gives_the_startup_time_of_a_pool_unless_a_flag_does(self) -> None:
        for packed in (ROOT / "tests/stored/v10-pipeline-8/pools-agg/journal").glob("*.xz"):
            (self.folder / packed.stem).write_bytes(lzma.decompress(packed.read_bytes()))
        for words, seconds, origin in (((), 7, "measured"), (("--startup=50",), 50, "assumed"), (("--pool=spot=startup=9",), 9, "flag")):
            said = subprocess.check_output([DYNAPLAN, "simulate", "--from", self.folder, "--seeds=1", "--no-baselines", "--json", *words])
            startup = json.loads(said)["inputs"]["pools.spot.startup"]
            self.assertEqual((round(startup["value"]), startup["origin"]), (seconds, origin))

    def test_bad_input_names_the_place_and_the_remedy(self) -> None:
        (self.folder / "stock.csv").write_text("0,4\nsoon,2\n")
        for value, says in (("gpu=speed=1", "NAME is one of spot, on-demand"), ("spot=price=1", "are in the configuration"),
                            ("spot=speed=0", "speed=0: must be a number from 0.01 to 100"), ("spot=speed=nan", "must be a number"),
                            ("spot=speed=1,speed=2", "given twice"), ("spot=outage=60", "require losses"), ("spot=", "expected KEY=VALUE"),
                            ("spot=stock=stock.csv", 'stock.csv: line 2: "soon" is not a time'), ("spot=stock=none.csv", "none.csv"),
                            ("spot=engine-trace=stock.csv", "contains no FPM records")):
            with self.subTest(value):
                self.assertIn(says, self.simulate("--pool", value, code=2).stderr)
        self.assertIn("the configuration has no pools", self.simulate("--pool", "a=speed=1", pools=None, code=2).stderr)

    def test_a_terminal_gets_a_progress_bar(self) -> None:
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        subprocess.run([DYNAPLAN, "simulate", *LOAD, "--no-baselines"], stdout=subprocess.DEVNULL, stderr=theirs, check=True)
        self.assertRegex(os.read(ours, 4096).decode(), r"simulating \[#+ +\] 10%")

    def test_the_benchmark_prints_its_table_and_draws_its_picture(self) -> None:
        svg = self.folder / "pools.svg"
        table = subprocess.check_output([ROOT / "tools/compare_pools.py", "--dynaplan", DYNAPLAN, "--minutes", "5", "--picture", svg],
                                        text=True)
        published = (ROOT / "docs/benchmarks/pools.md").read_text()
        for line in table.splitlines():
            self.assertIn(line[:line.index("|", 1)], published)
        self.assertIn("spot, 2.5 an hour", "".join(xml.etree.ElementTree.parse(svg).getroot().itertext()))


if __name__ == "__main__":
    case_runner.run()
