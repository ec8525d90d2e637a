#!/usr/bin/env python3
"""The overview's picture of the nodes, and their costs. Usage: nodes_test.py DYNAPLAN PICTURES"""

import pathlib
import random
import sys

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / part) for part in ("browser", "program")]

from browser import Browser, run_with_browser  # noqa: E402
from models_case import ModelsCase  # noqa: E402

PICTURES = pathlib.Path(sys.argv.pop(1))
SETTINGS = {"scale_down_window_s": 2, "scale_down_rate": 100, "kubernetes.whole_nodes": True, "gpu_price": 2.5}
# Of each node in the list: its name, its state, and the use and the GPUs of each block.
LISTED = """[...document.querySelectorAll('#nodes .nodes li')].map((node) => [node.querySelector('strong').textContent, node.dataset.state,
  [...node.querySelectorAll('.gpus')].map((block) => `${block.dataset.use} ${block.style.getPropertyValue('--gpus')}`).join(', ')])"""


def column(table: str, index: int) -> str:
    return f"""[...document.querySelectorAll('[aria-label="{table}"] tbody tr')].map((row) => row.cells[{index}].textContent)"""


class Nodes(ModelsCase):
    def check_and_picture(self, browser: Browser, name: str) -> None:
        self.assertLessEqual(browser.ask("document.documentElement.scrollWidth"), browser.size[0])
        browser.picture(PICTURES / f"{name}.png", whole_page=True)
        self.assertEqual(browser.complaints, [])

    def test_a_few_nodes_on_a_desktop_and_a_phone(self) -> None:
        for name in "abcd":
            self.cluster.add_node(f"node-{name}")
        self.cluster.add_node("ip-10-0-113-207.eu-central-1.compute.internal", gpus=4, gpu_type="NVIDIA-L4")
        chat = self.cluster.add_model("a", "chat", rate=3, replicas=4, gpus=2, min_replicas=2,
                                      nodes=["node-a", "node-b", "node-b", "node-d"])
        chat.serving.lingers = True
        leaving = chat.pods()[-1]
        code = self.cluster.add_model("b", "code", replicas=3, gpus=2, min_replicas=3, nodes=3 * ["node-a"])
        self.cluster.add_pod("ml", "job", 3, "node-b")
        self.cluster.add_pod("<b>ml", "notebook", 1, "ip-10-0-113-207.eu-central-1.compute.internal")
        self.cluster.add_pod("ml", "huge", 16)
        planner = self.serve_scaling(chat, code, settings=SETTINGS)
        wanted = [["node-c", "empty", "idle 8"], ["ip-10-0-113-207.eu-central-1.compute.internal", "needed", "other 1, idle 3"],
                  ["node-d", "emptying", "terminating 2, idle 6"], ["node-b", "needed", "needed 4, other 3, idle 1"],
                  ["node-a", "needed", "spare 2, needed 6"]]
        for width, look, picture in ((375, "light", "nodes-phone"), (1366, "dark", "nodes-dark"), (1366, "light", "nodes")):
            with Browser(width) as browser:
                browser.prefer(look)
                browser.visit(planner.url + "/")
                browser.wait_for(LISTED, lambda found: sorted(found) == sorted(wanted))
                for text in ("5 nodes with 36 GPUs, for 90 an hour", "Stays while b_code needs it.", "in <b>ml.",
                             "Can go once 1 pod has stopped.", "The pod ml/huge has waited"):
                    self.assertIn(text, browser.text("#nodes"))
                self.check_and_picture(browser, picture)
        planner.wait_for(lambda: "paid" in planner.get("/v1/usage").get("nodes", {}), "the nodes are in the ledger")
        with Browser() as browser:
            browser.visit(planner.url + "/")
            self.assertEqual(browser.wait_for(column("Cost of the nodes", 0)),
                             ["Models", "Spare replicas", "Other workloads", "Idle", "Total"])
            self.assertEqual(browser.ask(column("Cost of the nodes", 2))[2::2], ["11%", "100%"])
            self.assertEqual(browser.ask(column("Cost by namespace", 0)), ["<b>ml", "a", "b", "ml", "(idle)", "Total"])
            self.assertEqual(browser.ask(column("Namespaces", 0)), ["<b>ml", "a", "b", "ml", "(idle)"])
            self.assertAlmostEqual(sum(map(float, browser.ask(column("Namespaces", 6)))), 90)
            leaving.delete()
            browser.wait_for(LISTED, lambda found: ["node-d", "empty", "idle 8"] in found)
            self.check_and_picture(browser, "nodes-costs")

    def test_a_hundred_nodes(self) -> None:
        chance, models = random.Random(1), []
        places = {f"model-{i}": [] for i in range(10)}
        for name in (f"gpu-pool-{i:03}" for i in range(100)):
            self.cluster.add_node(name)
            for half in range(chance.choice((0, 1, 1, 2, 2, 2, 2, 2))):
                if chance.random() < 0.3:
                    self.cluster.add_pod("ml", f"{name}-{half}", chance.randint(1, 4), name)
                else:
                    places[chance.choice(list(places))].append(name)
        for name, nodes in places.items():
            models.append(self.cluster.add_model("a", name, rate=3, replicas=len(nodes), gpus=4, min_replicas=len(nodes) - 3, nodes=nodes))
        planner = self.serve_scaling(*models, settings=SETTINGS)
        planner.wait_for(lambda: planner.status()["nodes"].get("gpus", {}).get("spare"), "replicas are spare")
        for width, picture in ((1366, "nodes-100"), (375, "nodes-100-phone")):
            with Browser(width) as browser:
                browser.visit(planner.url + "/")
                self.assertEqual([state != "empty" for _, state, _ in browser.wait_for(LISTED)], 12 * [True])
                self.assertEqual(browser.ask("document.querySelectorAll('#nodes .node-map .node-gpus').length"), 100)
                for text in ("100 nodes with 800 GPUs", "3 other models", "nodes are empty, and can go"):
                    self.assertIn(text, browser.text("#nodes"))
                self.check_and_picture(browser, picture)

    def test_without_whole_nodes_only_the_models_pods_show(self) -> None:
        chat = self.cluster.add_model("a", "chat", replicas=3, min_replicas=3, nodes=["node-a", "node-b", "node-b"])
        planner = self.serve_scaling(chat)
        with Browser() as browser:
            browser.visit(planner.url + "/")
            self.assertEqual(browser.wait_for(LISTED), [["node-a", "needed", "needed 1"], ["node-b", "needed", "needed 2"]])
            self.assertIn("The models' pods run on 2 nodes.", browser.text("#nodes"))
            self.assertNotIn("idle", browser.text("#nodes"))
            self.check_and_picture(browser, "nodes-of-pods")


if __name__ == "__main__":
    run_with_browser()
