"""Runs the default policy on the loads of the scoreboard, prints what has changed, and stores the results.

The results are in tests/score/scoreboard.tsv, those of the baselines in tests/score/baselines.tsv, and their summary in
docs/benchmarks/scoreboard.md. A baseline is computed only when its load has changed. Differences are paired by load and seed,
and have their standard error. Classes that need the public data sets (DYNAPLAN_DATA) are skipped without them.
--check runs only the first seed of each load, and only some loads of the slowest classes.
--worth leaves out one rule at a time, class by class until the rule pays, and stores that in tests/score/rules.tsv."""

import argparse
import re
import sys
from pathlib import Path

from . import report, table, worth
from .runner import ROOT, Load, Runner, build, git
from .table import Run, ScoreError

RESULTS, BASELINES, PAGE = "tests/score/scoreboard.tsv", "tests/score/baselines.tsv", "docs/benchmarks/scoreboard.md"
RULES = "tests/score/rules.tsv"
SECOND_WEEK = "second-week"
REMEDY = "Restore the file with git, or remove it and run tools/score."


def with_section(page: str, marker: str, tables: str) -> str:
    section = re.compile(f"(<!-- {marker} -->\n).*?(<!-- end -->)", re.S)
    text, found = section.subn(lambda match: f"{match[1]}\n{tables}\n{match[2]}", page)
    if not found:
        raise ScoreError(f"{PAGE} lacks the lines <!-- {marker} --> and <!-- end -->. Restore the file with git.")
    return text


class Scoreboard:
    def __init__(self, root: Path, runner: Runner, wanted: list[str]) -> None:
        self.root, self.runner = root, runner
        available = runner.classes()
        if unknown := [name for name in wanted if name not in available]:
            raise ScoreError(f"There is no class {unknown[0]}. The classes are {', '.join(available)}.")
        self.order = list(available)
        self.classes = [name for name in wanted or available if available[name]]
        self.skipped = [name for name in wanted or available if not available[name]]
        for name in self.skipped:
            print(f"skipped: {name} (it needs the public data sets; set DYNAPLAN_DATA to their folder)")
        self.loads = runner.loads(self.classes)

    def stored(self, name: str) -> list[Run]:
        return table.read(self.root / name, REMEDY)

    def stored_worth(self) -> list[worth.Worth]:
        return worth.read(self.root / RULES) if (self.root / RULES).exists() else []

    def is_kept(self, run: Run) -> bool:
        """Whether a stored run is of a class that exists, and that does not run now."""
        return run.group in self.order and run.group not in self.classes

    def page(self, runs: list[Run], baselines: list[Run]) -> str:
        text = with_section((self.root / PAGE).read_text(), "tools/score", report.summary(runs, baselines, self.order))
        if rows := self.stored_worth():
            text = with_section(text, "tools/score --worth", worth.summary(rows))
        week = [run for run in runs if run.group == SECOND_WEEK]
        return with_section(text, f"tools/score {SECOND_WEEK}", report.alternatives(week, baselines)) if week else text

    def updated_baselines(self) -> list[Run]:
        stored = self.stored(BASELINES) if (self.root / BASELINES).exists() else []

        def stored_runs(load: Load) -> list[Run]:
            return [run for run in stored if (run.group, run.own_load, run.digest) == load[:3]]

        loads = [load for load in self.loads if load.has_baseline]
        outdated = [load for load in loads if {(run.load, run.seed) for run in stored_runs(load)} != load.baseline_runs()]
        if outdated:
            print(f"Tuning the HPA for {', '.join(load.name for load in outdated)}", file=sys.stderr)
        current = [run for load in loads if load not in outdated for run in stored_runs(load)]
        return [*filter(self.is_kept, stored), *current, *self.runner.run(outdated, "--hpa")]

    def update(self) -> None:
        before = self.stored(RESULTS) if (self.root / RESULTS).exists() else []
        runs = self.runner.run(self.loads)
        print(report.differences(runs, before, self.order) if before else f"{RESULTS} is missing, so nothing is compared.\n", end="")
        runs += filter(self.is_kept, before)
        baselines = self.updated_baselines()
        page = self.page(runs, baselines)
        for name, text in (RESULTS, table.text_of(runs)), (BASELINES, table.text_of(baselines)), (PAGE, page):
            (self.root / name).write_text(text)

    def compare_without(self, rules: list[str]) -> None:
        before = self.stored(RESULTS)
        print(f"Without {', '.join(rules)}, against {RESULTS}:")
        print(report.differences(self.runner.run(self.loads, "--without", *rules), before, self.order), end="")

    def update_worth(self, wanted: list[str]) -> None:
        """Each rule begins with the class that lost most without it, so that a rule which still pays needs only one."""
        rules, stored = self.runner.rules(), self.stored(RESULTS)
        if unknown := [name for name in wanted if name not in rules]:
            raise ScoreError(f"There is no rule {unknown[0]}. The rules are {', '.join(rules)}.")
        for rule in wanted or rules:
            earlier = {row.group: row.share_of_bar for row in self.stored_worth() if row.rule == rule}
            rows: list[worth.Worth] = []
            for name in sorted(self.classes, key=lambda name: -earlier.get(name, 0)):
                runs = self.runner.run([load for load in self.loads if load.group == name], "--without", rule)
                rows.append(worth.measure(rule, name, runs, stored))
                print(worth.text_of(rows[-1:]).partition("\n")[2], end="", flush=True)
                if rows[-1].pays:
                    break
            rows += [row for row in self.stored_worth() if row.rule in rules and (row.rule != rule or row.group not in self.classes)]
            (self.root / RULES).write_text(worth.text_of(rows))
            (self.root / PAGE).write_text(self.page(stored, self.stored(BASELINES)))

    def compare_with_commit(self, commit: str) -> None:
        stored = [run for run in self.stored(RESULTS) if run.group in self.classes]
        if not git("ls-tree", commit, RESULTS):
            raise ScoreError(f"{commit} has no scoreboard. Choose a later commit.")
        before = table.parse(git("show", f"{commit}:{RESULTS}").decode(), f"{commit}:{RESULTS}", "Choose another commit.")
        print(f"{RESULTS} against {commit}:")
        print(report.differences(stored, before, self.order), end="")

    def check(self) -> bool:
        """Each class and the page are a case."""
        stored, runs = self.stored(RESULTS), self.runner.run([load for load in self.loads if load.checked], "--first-seed")
        print(report.differences(runs, stored, self.order), end="")
        # Of the other loads and seeds, it is only checked that the stored results belong to them.
        unchecked = {(*load[:3], seed) for load in self.loads for seed in load.seeds[1 if load.checked else 0:]}
        runs += [run for run in stored if run[:4] in unchecked]
        outdated = {run.group for run in set(runs) ^ set(stored)} | {key[0] for key in unchecked - {run[:4] for run in stored}}
        failed = [f"{RESULTS} does not have the results of class {name}; run tools/score" for name in self.classes if name in outdated]
        if self.page(stored, self.stored(BASELINES)) != (self.root / PAGE).read_text():
            failed.append(f"{PAGE} does not show the stored results; run tools/score")
        passed = len(self.classes) + 1 - len(failed)
        if (rows := self.stored_worth()) and (other := {row.rule for row in rows} ^ set(self.runner.rules())):
            failed.append(f"{RULES} and the policy differ in the rule {min(other)}; run tools/score --worth")
        failed += self.runner.violations
        print("".join(f"failed: {line}\n" for line in failed), end="")
        print(f"{passed} passed, {len(failed)} failed" + (f", {len(self.skipped)} skipped" if self.skipped else ""))
        return not failed


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/score", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--class", dest="classes", nargs="+", action="extend", default=[], metavar="NAME", help="only these classes")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--check", action="store_true", help="store nothing, and fail unless the stored results are those of the source")
    mode.add_argument("--without", nargs="+", action="extend", metavar="RULE", help="store nothing, and print what these rules change")
    mode.add_argument("--worth", nargs="*", metavar="RULE", help="store what these rules are worth, or all")
    mode.add_argument("--against", metavar="COMMIT", help="compare the stored results with those of a commit")
    parser.add_argument("--program", type=Path, help="use this score_runs instead of building it")
    parser.add_argument("--root", type=Path, default=ROOT, help="the folder below which the results and the page are")
    options = parser.parse_args()
    try:
        board = Scoreboard(options.root, Runner(options.program or build()), list(dict.fromkeys(options.classes)))
        if options.check:
            return 0 if board.check() else 1
        if options.without:
            board.compare_without(options.without)
        elif options.worth is not None:
            board.update_worth(options.worth)
        elif options.against:
            board.compare_with_commit(options.against)
        else:
            board.update()
    except (ScoreError, OSError) as error:
        print(f"tools/score: {error}", file=sys.stderr)
        return 2
    print("".join(f"{violation}\n" for violation in board.runner.violations), end="")
    return 1 if board.runner.violations else 0


if __name__ == "__main__":
    sys.exit(main())
