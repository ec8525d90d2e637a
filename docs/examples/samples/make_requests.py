#!/usr/bin/env python3
"""Prints requests.csv: 1 hour of made-up traffic with one busy period."""

import math
import random
from datetime import datetime, timedelta

START = datetime(2026, 3, 2, 8, 0)
MINUTES = 60


def wave(minute: int, middle: float, width: float) -> float:
    return math.exp(-((minute - middle) / width) ** 2)


def main() -> None:
    rng = random.Random(1)

    def varied(mean: float) -> int:
        return round(mean * (0.95 + 0.1 * rng.random()))

    print("time,requests,isl,osl")
    for minute in range(MINUTES):
        per_second = 1.5 + 13 * wave(minute, 22, 9)
        print(f"{START + timedelta(minutes=minute):%FT%TZ},{varied(60 * per_second)},{varied(3500)},{varied(300)}")


if __name__ == "__main__":
    main()
