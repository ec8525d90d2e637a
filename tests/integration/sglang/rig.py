from rig_checks import Verdicts
from sglang_rig.deployment import Deployment


class Rig(Verdicts, Deployment):
    """A deployment that records the verdicts of one check."""
