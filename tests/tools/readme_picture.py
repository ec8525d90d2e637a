#!/usr/bin/env python3
"""Makes the pictures of the README and the monitoring guide, and prints the README's sample output.

One planner scales three models of stand-in vLLM engines through a wave of load, for 8 minutes.
Usage: readme_picture.py DYNAPLAN
"""

import math
import pathlib
import subprocess
import sys
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / part) for part in ("browser", "support")]

from browser import Browser  # noqa: E402
from fake_models import Models  # noqa: E402

LENGTH_S = 480
# The lowest and the highest request rate, and the time of the peak.
WAVES = {"chat": (15, 100, 150), "code": (10, 70, 330), "summ": (8, 14, 240)}
SETTINGS = {"price": 2.5, "max_gpu_budget": 16, "startup_time_s": 10, "scale_down_window_s": 30}


def rate(wave: tuple[float, float, float], elapsed: float) -> float:
    low, high, peak = wave
    return low + (high - low) * math.exp(-((elapsed - peak) / 90) ** 2)


def main(dynaplan: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory() as name, \
            Models(dynaplan, pathlib.Path(name), {model: rate(wave, 0) for model, wave in WAVES.items()}, SETTINGS, replicas=2) as models:
        planner, begun = models.serve(), time.monotonic()
        while (elapsed := time.monotonic() - begun) < LENGTH_S:
            for model, wave in WAVES.items():
                models.fleets[model].set_rate(rate(wave, elapsed))
            time.sleep(1)
        for words in (["pause", "summ"], ["status"], ["usage", "--last", "7d"]):
            print("$ dynaplan", *words)
            print(models.run(*words).stdout, end="")
        with Browser(1200, 900) as browser:
            browser.visit(planner.url + "/")
            browser.until("!!document.querySelector('#usage tbody tr') && !!document.querySelector('#shared-gpus .chart').data")
            browser.picture(ROOT / "docs" / "overview.png", whole_page=True)
            planner.stop()
            subprocess.run([dynaplan, "report", "journal", "--deployment", "chat"], cwd=name, check=True, capture_output=True)
            browser.open(pathlib.Path(name) / "report.html")
            browser.draw_all()
            browser.picture(ROOT / "docs" / "report.png")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(pathlib.Path(sys.argv[1]).resolve())
