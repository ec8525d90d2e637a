"""The closed loop of tools/demo --sglang, from zero up and back to zero."""

from base_rig import batch
from rig import Rig
from sglang_rig import demo
from sglang_rig.engine import Engine


def run_demo(rig: Rig) -> None:
    outcome = demo.run(rig)
    rig.snapshot("end")
    rig.expect_good_demo(outcome)
    awake_at = min(request.sent for request in rig.load.requests if request.status == 200)
    served = rig.load.sent(awake_at)
    rig.expect("no request fails once it is awake", {request.status for request in served.requests} == {200}, served)
    rig.expect_clean_end()


def run_batch(rig: Rig) -> None:
    rig.start_fleet(batch.REPLICAS, Engine(timer=True))
    rig.expect_harmless_batch_work(batch.run(rig))


CHECKS = {"demo": run_demo, "batch": run_batch}
