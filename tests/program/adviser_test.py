#!/usr/bin/env python3
"""An advisory planner beside one that scales, on one store. Usage: adviser_test.py DYNAPLAN MAKE_RECORDING SOURCE_ROOT"""

import sys

from live_programs import until
from operate_case import ROOT, OperateCase, run_cases

sys.path.append(str(ROOT / "tests" / "live"))

from live_servers import Etcd, need  # noqa: E402


class Adviser(OperateCase):
    def serve_adviser(self, models):
        adviser = models.serve("--set", "advisory=true", "--set", f"journal.dir={self.folder}/adviser", scheduled=False)
        adviser.wait_ready()
        return adviser

    def scale_to(self, models, count: int) -> None:
        self.assertEqual(models.planner.call("PATCH", "/v1/config", {"min_endpoint": count})[0], 200)
        until(lambda: len(models.fleets[""].engines) == count, f"the fleet has {count} replicas")

    def check_it_keeps_nobody_from_scaling(self, models):
        adviser = self.serve_adviser(models)
        for count in (2, 3):
            planner = models.serve()
            self.scale_to(models, count)
            until(lambda: planner.decisions()[-1]["state"] == "acknowledged", "the decision is through")
            self.assertEqual(planner.stop(), 0)
            adviser.wait_ready()
        planner = models.serve()
        planner.wait_ready()
        models.run("pause")
        self.wait_ticks(adviser, 3)
        # They swap their parts.
        self.assertEqual(adviser.call("PATCH", "/v1/config", {"advisory": False})[0], 200)
        self.assertEqual(planner.call("PATCH", "/v1/config", {"advisory": True})[0], 200)
        models.planner = adviser
        adviser.wait_ready()
        self.assertTrue(all(row["paused"] for row in models.rows().values()))
        models.run("resume")
        self.scale_to(models, 4)
        ids = [decision["decision_id"] for decision in adviser.decisions()]
        self.assertEqual(ids, list(range(len(ids))))

    def test_in_a_folder(self) -> None:
        self.check_it_keeps_nobody_from_scaling(self.models({"": 3}))

    def test_in_etcd(self) -> None:
        need("etcd")
        etcd = Etcd(self.folder)
        self.addCleanup(etcd.stop)
        etcd.start()
        models = self.models({"": 3}, {"decisions.store": "etcd", "etcd.endpoints": [etcd.url]})
        adviser = self.serve_adviser(models)
        self.wait_ticks(adviser, 2)
        self.assertNotIn("kvs", etcd.call("kv/range", key="AA==", range_end="AA=="), "an adviser writes no key")
        adviser.stop()
        self.check_it_keeps_nobody_from_scaling(models)


if __name__ == "__main__":
    run_cases()
