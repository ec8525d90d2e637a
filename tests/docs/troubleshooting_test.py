"""The manual has every reason, alert, refusal and exit code that the program can give, and no others."""

import os
import pathlib
import re
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
DYNAPLAN = os.environ["DYNAPLAN"]
PAGE = (ROOT / "docs" / "reference" / "reasons.md").read_text()


def table_below(heading: str, page: str = PAGE) -> list[list[str]]:
    """The rows of the first table whose head begins with this word."""
    rows = re.search(rf"^\| {heading} \|.*\n\|[-|]+\|\n((?:\|.*\n)+)", page, re.M)[1]
    return [[cell.strip().strip("`") for cell in row.strip("|").split(" | ")] for row in rows.splitlines()]


def words_of(function: str, path: str) -> set[str]:
    """What a to_string() of this type may answer."""
    body = re.search(rf"string_view to_string\({function}[^)]*\) {{\n(.*?)\n}}", (ROOT / path).read_text(), re.S)[1]
    words = set(re.findall(r'"(\w+)"', body))
    assert words, function
    return words


class Troubleshooting(unittest.TestCase):
    def test_each_reason_is_explained(self) -> None:
        names = re.search(r"names{(.*?)}", (ROOT / "src/pure/core/reasons.cpp").read_text(), re.S)[1]
        reasons = re.findall(r'"(\w+)"', names)
        self.assertGreater(len(reasons), 20)
        self.assertEqual([reason for reason in reasons if f"`{reason}`" not in PAGE], [])

    def test_each_reason_that_can_prevent_a_scale_down_has_a_remedy(self) -> None:
        remedies = " ".join(re.findall(r"^\| (`.+`) \| .+ \| .+\. \|$", PAGE.split("## Other reasons")[0], re.M))
        sources = ("pipeline/limits/stabilize", "pipeline/limits/hold", "pipeline/limits/limit", "fleet/guard")
        code = "".join((ROOT / f"src/pure/plan/{name}.cpp").read_text() for name in sources)
        reasons = set(re.findall(r"Reason::(\w+)", code)) - {"scale", "scale_down", "budget_capped"}
        self.assertGreater(len(reasons), 10)
        self.assertEqual({reason for reason in reasons if f"`{reason}`" not in remedies}, set())

    def test_each_quoted_message_is_one_that_the_program_prints(self) -> None:
        code = re.sub(r'"\s+"', "", "".join(path.read_text() for path in (ROOT / "src/pure/explain").glob("*.cpp")))
        quotes = re.findall(r'"([^"]+)"', PAGE)
        self.assertGreater(len(quotes), 50)
        self.assertEqual([quote for quote in quotes if quote not in code], [])

    def test_each_alert_has_a_remedy(self) -> None:
        alerts = re.findall(r"- alert: (\w+)", (ROOT / "tools/monitoring/alert-rules.yaml").read_text())
        self.assertGreater(len(alerts), 10)
        rows = table_below("Alert", (ROOT / "docs/guides/troubleshooting.md").read_text())
        self.assertCountEqual([name for names, remedy in rows if remedy for name in re.findall(r"\w+", names)], alerts)

    def test_each_condition_has_a_remedy(self) -> None:
        types = re.findall(r'{"(\w+)", Severity::', (ROOT / "src/pure/explain/condition.cpp").read_text())
        rows = table_below("Condition", (ROOT / "docs/guides/troubleshooting.md").read_text())
        self.assertCountEqual([name for names, remedy in rows if remedy for name in re.findall(r"\w+", names)], types)

    def test_each_refusal_of_a_proposal(self) -> None:
        section = PAGE.split("## Rejected proposals")[1]
        refusals = words_of("Refusal", "src/pure/core/event.cpp")
        self.assertEqual({word for word in refusals if f"| `{word}` |" not in section}, set())

    def test_each_answer_of_a_global_planner(self) -> None:
        told = {row[0] for row in table_below("Result")}
        counted = re.findall(r'(?:"(not_ready|failed)"|counts_\["(\w+)"\])', (ROOT / "src/edge/runtime/scale_requests.cpp").read_text())
        expected = words_of("RulingKind", "src/pure/global/global_planner.cpp") | {a or b for a, b in counted}
        self.assertEqual(told, expected)

    def test_each_exit_code_that_a_command_names(self) -> None:
        def help_of(*words: str) -> str:
            return subprocess.run([DYNAPLAN, *words, "--help"], capture_output=True, text=True, check=True).stdout
        commands = re.findall(r"^  (\w+) ", help_of().split("Everyday commands:")[1], re.M)
        self.assertGreater(len(commands), 8)
        codes = set()
        for command in commands:
            if line := re.search(r"Exit codes:(.*?)\.", help_of(command), re.S):
                codes |= set(re.findall(r"(?:^|,)\s+(\d+)\s", line[1]))
        section = (ROOT / "docs/reference/cli.md").read_text().split("## Exit codes")[1]
        self.assertEqual({row[0] for row in table_below("Code", section)}, codes)


if __name__ == "__main__":
    sys.path.insert(0, str(ROOT / "tests" / "lint"))
    import case_runner

    case_runner.run()
