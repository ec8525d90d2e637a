#!/usr/bin/env python3
"""Ordinary events, several at a time, against the real program.

Usage: events_seeded_test.py DYNAPLAN [--seeds 0-2,7] [--events NAME,...] [--list] [--trace]

A seed draws events from events_catalog.py, and the properties of events_properties.py must hold throughout. Every fourth seed
has a polling scheduler. The others have two clusters that get the same events, one with kubernetes.whole_nodes and one without.
A seed fixes the events and their times, but not how far the planner has come between them."""

import argparse
import dataclasses
import inspect
import pathlib
import random
import sys
import tempfile
import time
import unittest
from collections.abc import Iterator

from models_case import WAIT_S, run_cases

from events_catalog import EVENTS
from events_facts import Look
from events_properties import Findings, Properties, compare
from events_stages import ClusterStage, SchedulerStage, Stage

FEWEST_EVENTS = 4
LOOK_S = 0.5
LONGEST_STEP_S = 1.0  # the clock counts no more between two answers of the planners, so a stalled machine breaks no deadline
SETTLE_S = 17  # a planner adds no replica in its first 15 s
CALM_S = 6  # a run ends when its events are over, and no property has been in doubt for this long


@dataclasses.dataclass
class Story:
    """The events of a seed, with their times. Each is drawn alone, so a new event changes few seeds."""

    seed: int
    stage: type[Stage]
    times: dict[str, float | None]

    @classmethod
    def draw(cls, seed: int, forced: list[str] | None) -> "Story":
        stages = {EVENTS[name].stage for name in forced or ()} - {Stage}
        stage = stages.pop() if stages else SchedulerStage if seed % 4 == 3 else ClusterStage
        draws = {name: random.Random(f"{seed} {name}") for name, event in EVENTS.items() if issubclass(stage, event.stage)}
        lots = {name: draw.random() / EVENTS[name].chance for name, draw in draws.items()}  # those below 1 are drawn
        drawn = {name for place, name in enumerate(sorted(lots, key=lots.get)) if lots[name] < 1 or place < FEWEST_EVENTS}
        names = drawn if forced is None else {"surge", *forced}
        return cls(seed, stage, {name: EVENTS[name].window and draw.uniform(*EVENTS[name].window)
                                 for name, draw in draws.items() if name in names})

    def __str__(self) -> str:
        names = sorted(self.times, key=lambda name: -1 if self.times[name] is None else self.times[name])
        return f"seed {self.seed}, {'scheduler' if self.stage is SchedulerStage else 'cluster'}: {','.join(names)}"


class Run:
    def __init__(self, story: Story, stages: list[Stage], trace: bool):
        self.story, self.stages, self.trace = story, stages, trace
        self.findings, self.now, self.lines = Findings(), 0.0, []
        self.properties = [Properties(self.findings, stage.label) for stage in stages]
        self.due: dict[Iterator[float], float] = {}  # the events that go on, and when
        self.shown: dict[str, str] = {}

    def note(self, text: str) -> None:
        self.lines.append(f"{self.now:5.1f} {text}")
        if self.trace:
            print(f"seed {self.story.seed} {self.lines[-1]}", flush=True)

    def show(self, stage: Stage, look: Look) -> None:
        text = ", ".join(f"{name} {model.serving}/{model.count}" + f" needs {model.needed}" * model.short
                         + f" ({model.spare} spare)" * bool(model.spare) for name, model in look.models.items())
        if self.shown.get(stage.label) != text:
            self.shown[stage.label] = text
            self.note(f"  {stage.label}: {text}")

    def play(self, name: str, stage: Stage) -> Iterator[float]:
        if stage is self.stages[0]:
            self.note(name)
        if inspect.isgenerator(rest := EVENTS[name].act(stage, random.Random(f"{self.story.seed} {name} acts"))):
            yield from rest

    def prepare(self) -> None:
        for stage in self.stages:
            for prepare in filter(None, (EVENTS[name].prepare for name in self.story.times)):
                prepare(stage)

    def schedule(self, times: dict[str, float]) -> None:
        self.due |= {self.play(name, stage): self.now + after_s for name, after_s in times.items() for stage in self.stages}

    def act(self) -> None:
        for event in sorted((event for event, at in self.due.items() if at <= self.now), key=self.due.get):
            if (wait_s := next(event, None)) is None:
                del self.due[event]
            else:
                self.due[event] = self.now + wait_s
            self.findings.doubted_at = self.now

    def step(self) -> None:
        begun = time.monotonic()
        time.sleep(LOOK_S)  # the pace of the samples
        self.act()
        steps = [stage.step() for stage in self.stages]
        seconds = min(time.monotonic() - begun, LONGEST_STEP_S)
        for stage, properties, (changes, look) in zip(self.stages, self.properties, steps):
            for change in changes:
                properties.check_change(change)
            properties.check_look(look, seconds)
            self.show(stage, look)
            stage.now += seconds
        if len(steps) == 2:
            compare(self.findings, steps[0][1], steps[1][1], seconds)
        self.now += seconds

    def run(self) -> None:
        self.prepare()
        self.schedule({name: 0 for name, at in self.story.times.items() if at is None})
        self.act()
        for stage in self.stages:
            stage.start()
        while self.now < SETTLE_S or not all(stage.is_measured() for stage in self.stages):
            assert self.now < WAIT_S, "the planner does not measure every model"
            self.step()
        self.schedule({name: at for name, at in self.story.times.items() if at is not None})
        while self.due or self.now < self.findings.doubted_at + CALM_S:
            assert self.now < 3 * WAIT_S, f"these doubts come and go: {list(self.findings.doubts)}"
            self.step()
        assert not self.findings.broken, "\n".join([str(self.story), *self.findings.broken.values()])

    def report(self) -> str:
        logs = [line[:300] for stage in self.stages for line in (f"The log {stage.label} ends with:", *stage.log()[-12:])]
        return "\n".join([f"The course of {self.story}", *self.lines, *logs])


class Seeded(unittest.TestCase):
    def check(self, story: Story, trace: bool) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        if story.stage is SchedulerStage:
            stages = [self.enterContext(SchedulerStage(folder / "planner"))]
        else:
            stages = [self.enterContext(ClusterStage(folder / name, name == "whole")) for name in ("whole", "plain")]
        run = Run(story, stages, trace)
        try:
            run.run()
        except Exception as error:
            error.add_note(run.report())
            raise


def seeds_of(text: str) -> list[int]:
    ranges = [[int(end) for end in part.split("-")] for part in text.split(",")]
    return [seed for ends in ranges for seed in range(ends[0], ends[-1] + 1)]


def add_seeds() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--seeds", type=seeds_of, metavar="FIRST[-LAST],...", help="default: 0-3, or 0 with --events")
    parser.add_argument("--events", type=lambda text: text.split(","), metavar="NAME,...", help="these and the surge, and no others")
    parser.add_argument("--list", action="store_true", help="only print the events of each seed")
    parser.add_argument("--trace", action="store_true", help="print the events and the replicas as they change")
    options, sys.argv[1:] = parser.parse_known_args()
    if unknown := set(options.events or ()) - set(EVENTS):
        parser.error(f"no event is called {', '.join(sorted(unknown))}. Choose from: {', '.join(EVENTS)}")
    if len({EVENTS[name].stage for name in options.events or ()} - {Stage}) > 1:
        parser.error("some of these events need a cluster, and others a scheduler. Run them separately.")
    stories = [Story.draw(seed, options.events) for seed in options.seeds or ([0] if options.events else range(4))]
    if options.list:
        print(*stories, sep="\n")
        sys.exit()
    for story in stories:
        setattr(Seeded, f"test_seed_{story.seed}", lambda case, story=story: case.check(story, options.trace))


if __name__ == "__main__":
    add_seeds()
    run_cases()
