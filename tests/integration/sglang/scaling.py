"""The closed loop of tools/demo --sglang, from zero up and back to zero."""

from rig import Rig
from sglang_rig import demo


def run_demo(rig: Rig) -> None:
    outcome = demo.run(rig)
    rig.snapshot("end")
    rig.expect_good_demo(outcome)
    awake_at = min(request.sent for request in rig.load.requests if request.status == 200)
    served = rig.load.sent(awake_at)
    rig.expect("no request fails once it is awake", {request.status for request in served.requests} == {200}, served)
    rig.expect_clean_end()


CHECKS = {"demo": run_demo}
