"""`dynaplan report` as a user runs it: what it writes, and what it says when it cannot. The page itself is looked at in
tests/browser. Usage: report_program_test.py DYNAPLAN MAKE_JOURNAL SOURCE_ROOT"""

import csv
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

DYNAPLAN, MAKE_JOURNAL, ROOT = (pathlib.Path(path).resolve() for path in sys.argv[1:4])
sys.argv = sys.argv[:1]
sys.path.insert(0, str(ROOT / "tests" / "lint"))

import case_runner  # noqa: E402


class ReportProgram(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.scratch = tempfile.TemporaryDirectory()
        cls.folder = pathlib.Path(cls.scratch.name)
        subprocess.run([MAKE_JOURNAL, "--out", cls.folder / "run.journal", "--hours", "1", "--rate", "60"], check=True, capture_output=True)

    @classmethod
    def tearDownClass(cls) -> None:
        cls.scratch.cleanup()

    def report(self, *words: str, code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run([DYNAPLAN, "report", *words], cwd=self.folder, capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def refused(self, *words: str, says: str, code: int = 1) -> None:
        done = self.report(*words, code=code)
        self.assertEqual(done.stdout, "")
        self.assertEqual(len(done.stderr.splitlines()), 1, done.stderr)
        self.assertIn(says, done.stderr)

    def test_the_page_is_the_same_each_time_and_stands_alone(self) -> None:
        self.assertIn("offline", self.report("run.journal", "--out", "a.html").stdout)
        self.report("run.journal")
        page = (self.folder / "a.html").read_bytes()
        self.assertEqual(page, (self.folder / "report.html").read_bytes())
        self.assertLess(len(page), 2_000_000)
        self.assertTrue(page.startswith(b"<!DOCTYPE html>"))

    def test_tables_and_lines_hold_the_same_series(self) -> None:
        (self.folder / "report.html").unlink(missing_ok=True)
        self.report("run.journal", "--csv", "tables", "--jsonl", "run.jsonl")
        self.assertFalse((self.folder / "report.html").exists())
        lines = [json.loads(line) for line in (self.folder / "run.jsonl").read_text().splitlines()]
        with (self.folder / "tables" / "lines.csv").open(newline="") as file:
            rows = list(csv.DictReader(file))
        for line in (line for line in lines if line["kind"] == "line"):
            points = [[float(row["t"]), float(row["value"]) if row["value"] else None] for row in rows
                      if (row["name"], row["role"]) == (line["name"], line["role"] or "")]
            self.assertEqual(points, line["points"], line["name"])
        self.assertEqual(rows[0]["utc"][:16], "2026-01-01T00:00")
        with (self.folder / "tables" / "decisions.csv").open(newline="") as file:
            decisions = list(csv.DictReader(file))
        self.assertEqual(len(decisions), sum(line["kind"] == "decision" for line in lines))
        self.assertTrue(all(json.loads(row["why"]) for row in decisions))

    def test_a_replay_shows_its_run_at_the_end(self) -> None:
        def replay(*words: str, code: int = 0) -> subprocess.CompletedProcess:
            done = subprocess.run([DYNAPLAN, "replay", *words], cwd=self.folder, capture_output=True, text=True, timeout=60)
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
            return done
        self.report("run.journal", "--out", "itself.html")
        self.assertIn("offline", replay("run.journal", "--report", "verified.html").stdout)
        self.assertEqual((self.folder / "verified.html").read_bytes(), (self.folder / "itself.html").read_bytes())
        json.loads(replay("run.journal", "--set", "policy.trigger=tick", "--report", "other.html", "--json").stdout)
        self.assertNotEqual((self.folder / "other.html").read_bytes(), (self.folder / "itself.html").read_bytes())
        self.assertFalse(list(self.folder.glob("*.html.journal")))
        self.assertIn("cannot overwrite an input", replay("run.journal", "--report", "run.journal", code=2).stderr)

    def test_a_folder_stands_for_its_segments(self) -> None:
        folder = self.folder / "journal"
        folder.mkdir()
        (folder / "000000000000.journal").write_bytes((self.folder / "run.journal").read_bytes())
        (folder / "notes.txt").write_text("not a segment")
        self.report("journal", "--out", "folder.html")
        self.report("run.journal", "--out", "file.html")
        self.assertEqual((self.folder / "folder.html").read_bytes(), (self.folder / "file.html").read_bytes())

    def test_what_is_no_journal_is_refused_with_the_way_out(self) -> None:
        (self.folder / "empty").write_bytes(b"")
        (self.folder / "trace.jsonl").write_text('{"t":5,"event":"tick"}\n')
        (self.folder / "nothing").mkdir()
        self.refused("empty", says="is empty")
        self.refused("absent", says="absent: No such file")
        self.refused("nothing", says="no journal segments")
        self.refused("trace.jsonl", says="dynaplan replay trace.jsonl --journal run.journal")
        self.refused("run.journal", "--out", "run.journal", says="cannot overwrite an input", code=2)
        self.refused("run.journal", "--out", "absent/report.html", says="failed to write")
        self.refused("run.journal", "--csv", "empty", says="failed to create directory")
        self.assertIn("--help", self.report(code=2).stderr)

    def test_damage_costs_what_lies_behind_it(self) -> None:
        data = bytearray((self.folder / "run.journal").read_bytes())
        data[len(data) // 2] ^= 1
        (self.folder / "damaged.journal").write_bytes(data)
        done = self.report("damaged.journal", "--out", "damaged.html", code=1)
        self.assertRegex(done.stderr, r"offset \d+.*omits the rest")
        self.assertIn("could not be read and is omitted", (self.folder / "damaged.html").read_text())
        (self.folder / "torn.journal").write_bytes((self.folder / "run.journal").read_bytes()[:-1])
        self.assertIn("torn record", self.report("torn.journal", "--out", "torn.html").stderr)

    def test_help_has_examples_and_exit_codes(self) -> None:
        said = self.report("--help").stdout
        for part in ("Exit codes: 0 done", "Examples:", "--csv", "--jsonl"):
            self.assertIn(part, said)


if __name__ == "__main__":
    case_runner.run()
