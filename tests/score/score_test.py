"""Runs tools/score with one quick class in a temporary folder. usage: score_test.py SCORE_RUNS"""

import os
import pathlib
import random
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools"), str(ROOT / "tests/lint")]

import case_runner  # noqa: E402
from scoreboard import report, table  # noqa: E402
from scoreboard.table import Figures, Run  # noqa: E402

PROGRAM = sys.argv.pop(1)
RESULTS, BASELINES, PAGE = "tests/score/scoreboard.tsv", "tests/score/baselines.tsv", "docs/benchmarks/scoreboard.md"
QUICK = "late-acknowledgement"


class Folder:
    def __init__(self, files):
        self.temporary = tempfile.TemporaryDirectory()
        self.path = pathlib.Path(self.temporary.name)
        for name in RESULTS, PAGE:
            (self.path / name).parent.mkdir(parents=True)
        for name, text in files.items():
            (self.path / name).write_text(text)

    def score(self, *arguments, group=QUICK):
        done = subprocess.run([ROOT / "tools/score", "--program", PROGRAM, "--root", self.path, "--class", group, *arguments],
                              capture_output=True, text=True, check=False, env={**os.environ, "DYNAPLAN_DATA": str(self.path / "data")})
        return done.returncode, done.stdout + done.stderr

    def files(self):
        return {name: (self.path / name).read_text() for name in (RESULTS, BASELINES, PAGE) if (self.path / name).exists()}

    def edit(self, name, change):
        (self.path / name).write_text(table.text_of(map(change, table.read(self.path / name, ""))))


class Command(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        first = Folder({PAGE: "Before\n<!-- tools/score -->\n<!-- end -->\nAfter\n"})
        with first.temporary:
            cls.first_result, cls.first_files = first.score(), first.files()

    def setUp(self):
        self.folder = Folder(self.first_files)
        self.addCleanup(self.folder.temporary.cleanup)

    def expect(self, result, code, *parts):
        self.assertEqual(result[0], code, result[1])
        for part in parts:
            self.assertIn(part, result[1])

    def test_a_first_run_compares_nothing_and_writes_results_that_the_check_accepts(self):
        self.expect(self.first_result, 0, "is missing, so nothing is compared", "Tuning the HPA for")
        self.assertRegex(self.first_files[PAGE], rf"(?s)^Before\n.*\| `{QUICK}` \| \d+\.\d/\d+\.\d \|.*After\n$")
        self.expect(self.folder.score("--check"), 0, "No run has changed.\n2 passed, 0 failed\n")

    def test_the_worth_of_a_rule_is_stored_and_shown(self):
        page = self.folder.path / PAGE
        page.write_text(page.read_text() + "<!-- tools/score --worth -->\n<!-- end -->\n")
        self.expect(self.folder.score("--worth", "headroom", "loss_cover"), 0, f"loss_cover\t{QUICK}\t0.0\t0.0\t0\n")
        self.assertRegex(page.read_text(), rf"`headroom` \| `{QUICK}` \| -\d+\.\d\d \| -\d+\.\d% \| yes")
        self.assertRegex(page.read_text(), r"`loss_cover` .* no, in 1 class")
        self.expect(self.folder.score("--check"), 1, "and the policy differ in the rule")
        self.expect(self.folder.score("--worth", "luck"), 2, "There is no rule luck")
        (self.folder.path / "tests/score/rules.tsv").write_text("rule\nheadroom\t1\n")
        self.expect(self.folder.score("--check"), 2, "rules.tsv:2: this is not the line of a rule")

    def test_other_results_fail_the_check_and_are_replaced_without_tuning_again(self):
        self.folder.edit(RESULTS, lambda run: run._replace(figures=run.figures._replace(attainment=run.figures.attainment - 1)))
        self.expect(self.folder.score("--check"), 1, f"does not have the results of class {QUICK}", "does not show the stored results",
                    "0 passed, 2 failed")
        result = self.folder.score()
        self.expect(result, 0, f"| {QUICK} | 10 of 10 | +1.00 ± 0.00 | 0 | 0 |")
        self.assertNotIn("Tuning", result[1])
        self.assertEqual(self.folder.files(), self.first_files)

    def test_results_of_other_loads_are_not_compared(self):
        self.folder.edit(RESULTS, lambda run: run._replace(digest="0", figures=Figures(1, 1, 1)))
        result = self.folder.score("--without", "trend")
        self.expect(result, 0, f"{QUICK} is not compared")
        self.assertNotIn("±", result[1])

    def test_an_ablation_shows_a_loss_and_stores_nothing(self):
        result = self.folder.score("--without", "margin", "headroom")
        self.assertRegex(result[1], rf"\| {QUICK} \| \d+ of 10 \| -\d")
        self.assertEqual(self.folder.files(), self.first_files)

    def test_an_unknown_rule_or_class_is_an_error_that_lists_the_known_ones(self):
        self.expect(self.folder.score("--without", "luck"), 2, "tuned_minimum")
        self.expect(self.folder.score(group="luck"), 2, "There is no class luck", "tenants")

    def test_a_missing_or_cut_off_file_is_an_error_with_its_remedy(self):
        (self.folder.path / RESULTS).write_text(self.first_files[RESULTS][:-9])
        for arguments in ["--check"], []:
            self.expect(self.folder.score(*arguments), 2, "scoreboard.tsv:11: the file ends within a line", "Restore the file")
        (self.folder.path / RESULTS).unlink()
        self.expect(self.folder.score("--check"), 2, "scoreboard.tsv: No such file", "run tools/score")

    def test_a_class_without_its_data_is_skipped_and_keeps_its_results(self):
        self.expect(self.folder.score("--check", group="tenants"), 0, "skipped: tenants (it needs", "1 passed, 0 failed, 1 skipped")
        for name in RESULTS, BASELINES:
            self.folder.edit(name, lambda run: run._replace(group="tenants"))
        before = self.folder.files()
        self.expect(self.folder.score(group="tenants"), 0, "skipped: tenants (it needs")
        self.assertEqual(self.folder.files()[RESULTS], before[RESULTS])

    def test_a_damaged_data_set_is_an_error_and_nothing_is_written(self):
        file = self.folder.path / "data/traces/servegen/tenants_5_days_10min.csv"
        file.parent.mkdir(parents=True)
        header, row = ",".join(["t_s", *(f"t{i}" for i in range(24))]) + "\n", ",".join(["0"] + ["1.5"] * 24) + "\n"
        for text, message in ((header + row * 100, "expected at least 722 lines, found 101"),
                              (header + row * 720 + row[:20], "line 722 has 6 of 25 columns"),
                              (header + row.replace("1.5", "nan", 1) + row * 720, "line 2: t0 must be a number")):
            file.write_text(text)
            self.expect(self.folder.score(group="tenants"), 2, f"tenants_5_days_10min.csv: {message}", "nothing was compared or written")
            self.assertEqual(self.folder.files(), self.first_files)

    def test_a_timeline_has_a_line_for_each_interval(self):
        lines = subprocess.check_output([PROGRAM, "--class", "limits", "--load", "bursts-behind-quota", "--timeline", "3600"], text=True)
        self.assertEqual([line.split()[0] for line in lines.splitlines()[2:]], ["60.0", "120.0", "180.0", "240.0", "300.0"])


class Tables(unittest.TestCase):
    def test_differences_are_paired_by_load_and_seed(self):
        before = [Run("c", "a", "d", 1, Figures(90, 10, 1)), Run("c", "b", "d", 1, Figures(50, 100, 1))]
        after = [Run("c", "b", "d", 1, Figures(53, 110, 1)), Run("c", "a", "d", 1, Figures(91, 11, 1))]
        self.assertIn("| c | 2 of 2 | +2.00 ± 1.00 | +10.0% ± 0.0 | 0 |", report.differences(after, before, ["c"]))

    def test_a_seed_that_now_breaks_a_bound_is_named(self):
        run = Run("c", "a", "d", 7, None)
        self.assertEqual(report.differences([run._replace(broken_bound="cured")], [run], ["c"]), "a, seed 7: holds -> cured\n")

    def test_the_summary_weighs_runs_equally_and_names_the_worst_loads(self):
        runs = [Run("c", "a", "d", 1, Figures(90, 3, 1)), Run("c", "b", "d", 1, Figures(80, 100, 0))]
        baselines = [run._replace(figures=Figures(99, cost, 2)) for run, cost in zip(runs, (2, 200))]
        self.assertIn("| `c` | 85.0/99.0 | 1.00 | 0.50/2.00 | 80.0 `b` | 1.50 `a` |", report.summary(runs, baselines, ["c"]))
        with self.assertRaisesRegex(table.ScoreError, "not those of b"):
            report.summary(runs, baselines[:1], ["c"])

    def test_alternatives_count_the_tenants_that_keep_the_setting(self):
        runs = [Run("c", name, "d", 1, Figures(attained, 2, 1)) for name, attained in zip("abc", (98.75, 98.7, 99.9))]
        baselines = [run._replace(load=run.load + suffix, figures=Figures(90, 4 if suffix else 1, 0))
                     for run in runs for suffix in report.BASELINE_TITLES]
        text = report.alternatives(runs, baselines)
        self.assertIn("| Dynaplan | 2 of 3 | 98.8 | 98.7 | 2.00 | 1.00 |", text)
        self.assertIn("| HPA at 70% | 0 of 3 | 90.0 | 90.0 | 4.00 | 0.50 |", text)
        with self.assertRaisesRegex(table.ScoreError, "lack c:cautious"):
            report.alternatives(runs, baselines[:-1])

    def test_a_mutated_file_is_read_or_refused_with_its_line(self):
        text = table.text_of([Run("c", "a", "d", 1, Figures(90, 3, 1)), Run("c", "b", "d", 2, None, "cured")])
        draw, refused = random.Random(1), 0
        for _ in range(3000):
            at = draw.randrange(len(text))
            mutated = text[:at] + draw.choice(["", "\t", "\n", "-", "nan", "1e999", "0", "\0"]) + text[at + draw.randrange(6):]
            try:
                runs = table.parse(mutated, "file", "Remedy.")
            except table.ScoreError as error:
                refused += 1
                self.assertRegex(str(error), r"(?s)^file:\d+: .*Remedy\.$")
            else:
                self.assertIsInstance(report.differences(runs, runs, ["c"]), str)
        self.assertGreater(refused, 1000)


if __name__ == "__main__":
    case_runner.run()
