"""Two planners with two deployments under one GPU budget, and a Lease for each deployment."""

import json
import signal

from harness.planner import Planner
from harness.support import until
from harness.workloads import OVERLOAD, WorkloadCase, workload_rules

BUDGET = 6
NAMES = ["chat", "code"]
COMMON = {"mode": "agg", "environment": "kubernetes", "ttft": 500, "itl": 50, "decode_engine_num_gpu": 1, "max_gpu_budget": BUDGET,
          "load_adjustment_interval": 1, "scrape.interval_s": 0.25, "kubernetes.poll_interval_s": 0.3, "kubernetes.leader_election": True}


def rules() -> list[dict]:
    """The shipped Role, for both workloads."""
    return [rule | {"resourceNames": [rule["resourceNames"][0].replace("vllm", name) for name in NAMES]} if "resourceNames" in rule
            else rule for rule in workload_rules()]


def led(planner: Planner) -> list[str]:
    return sorted(one["name"] for one in planner.call("GET", "/v1/deployments")[1]["deployments"] if one["leader"])


class SharedBudget(WorkloadCase):
    def write(self, process: str, names: list[str]) -> str:
        entries = [{"name": name, "kubernetes.decode_workload": f"deployment/{name}", "scrape.targets": [{"service": name}]}
                   for name in names]
        (self.folder / "next").write_text(json.dumps(COMMON | {"deployments": entries}))
        return str((self.folder / "next").replace(self.folder / f"{process}.json"))

    def start(self, process: str, names: list[str]) -> Planner:
        return self.launch(["serve", "--config", self.write(process, names)], {"KUBECONFIG": self.kubeconfig(), "POD_NAME": process})

    def holders(self) -> list[str]:
        return [lease["spec"].get("holderIdentity", "").partition("_")[0] for lease in self.api.items("leases")]

    def wait_within_budget(self, condition, what: str) -> None:
        """`condition` gets the replicas by workload. One list request reads them at the same moment."""
        def check():
            replicas = {one["metadata"]["name"]: one["spec"]["replicas"] for one in self.api.items("deployments")}
            self.assertLessEqual(sum(replicas.values()), BUDGET, replicas)
            return condition(replicas)
        until(check, what)

    def test_a_split_ends_with_one_leader_and_the_budget_holds_through_its_crash(self):
        for name in NAMES:
            self.create_workload(name=name)
        self.grant(rules())
        first, second = self.start("first", ["chat"]), self.start("second", ["code"])
        until(lambda: self.holders() == ["first", "second"], "each leads its own deployment")
        self.write("first", NAMES)
        first.err.until("code: started")
        self.assertEqual(self.holders(), ["first", "second"])
        self.write("second", NAMES)
        self.wait_within_budget(lambda _: (led(first), led(second)) == (NAMES, []), "the first leads both")
        self.assertEqual(self.holders(), ["first", "first"])

        self.idle_pods = {pod for pod in list(self.vllm) if pod.startswith("code-")}
        self.rate = OVERLOAD * BUDGET
        self.wait_within_budget(lambda replicas: replicas["chat"] == BUDGET - 1, "chat has all that code leaves")
        first.stop(signal.SIGKILL)
        self.idle_pods = {pod for pod in list(self.vllm) if pod.startswith("chat-")}
        self.wait_within_budget(lambda _: led(second) == NAMES, "the second leads both")
        self.wait_within_budget(lambda replicas: min(replicas.values()) > 1, "code has got GPUs from chat")
        self.assertEqual(self.holders(), ["second", "second"])
