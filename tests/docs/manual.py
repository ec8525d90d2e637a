"""The pages of the manual, the commands that they show, and helpers to run those commands in isolation."""

import functools
import os
import pathlib
import re
import sys
from typing import Iterator, NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/support"))

import waiting  # noqa: E402

PAGES = sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")])
FENCE = re.compile(r"^```(\w*) ?(\S*)\n(.*?)^```$", re.M | re.S)
TIMEOUT_S = 120
until = functools.partial(waiting.until, bound_s=TIMEOUT_S)
SAMPLES = ROOT / "docs/examples/samples"
FIRST_STEPS = "docs/guides/schedulers.md"
DYNAMO_ON_KUBERNETES = [f"docs/guides/dynamo.md#{section}" for section in (
    "replace-the-graphs-planner", "v1beta1", "v1alpha1", "install-with-helm", "workers-that-publish-on-nats", "apply-the-plain-manifests")]

# Pages and sections whose commands need more than a planner, and the test that runs them.
TESTED_BY = {
    FIRST_STEPS + "#watch-your-engines": "tests/docs/first_steps_test.py",
    FIRST_STEPS + "#get-a-first-decision": "tests/docs/first_steps_test.py",
    "docs/benchmarks/dynamo-planner.md": "tests/integration/dynamo/comparison_test.py",
    "docs/concepts/scaling.md#load-tests-and-outages": "tests/program/forget_program_test.py",
    "docs/guides/batch.md": "tests/program/batch_program_test.py",
    "docs/guides/dynamo-tutorial.md": "tests/integration/dynamo/tutorial_test.py",
    "docs/examples/slurm/": "tests/integration/slurm/slurm_test.py",
    "docs/guides/estimate.md": "tests/program/estimate_program_test.py",
    "docs/guides/history.md": "tests/program/history_program_test.py",
    "README.md#scale-a-model-on-kubernetes": "tests/integration/kubernetes/readme_test.py",
    "docs/guides/incidents.md": "tests/integration/kubernetes/pause_test.py",
    "docs/guides/nodes.md": "tests/integration/kubernetes/nodes_test.py",
    "docs/guides/keda.md": "tests/integration/kubernetes/vllm_guide_test.py",
    "docs/guides/install.md": "tests/install/installation.py",
    "docs/guides/kubernetes.md": "tests/integration/kubernetes/guide_test.py",
    **dict.fromkeys(DYNAMO_ON_KUBERNETES, "tests/integration/kubernetes/guide_test.py"),
    "docs/guides/llm-d.md": "tests/integration/kubernetes/llm_d_guide_test.py",
    "docs/examples/drain-scheduler/": "tests/program/drain_program_test.py",
    "docs/guides/teams.md": "tests/integration/kubernetes/labels_test.py",
    "docs/guides/update.md": "tests/integration/kubernetes/operator_actions_test.py",
    "docs/guides/upgrading.md#upgrade-with-helm": "tests/integration/kubernetes/guide_sequence_test.py",
    "docs/guides/vllm.md": "tests/integration/kubernetes/vllm_guide_test.py",
    "docs/examples/nats-and-etcd/": "tests/program/examples_test.py",
    "docs/examples/llama_cpp/": "tests/integration/llama/loop_test.py",
    "docs/examples/router-scheduler/": "tests/integration/routers/routers.py",
    "docs/examples/shell-scheduler/": "tests/program/examples_test.py",
}
# These build, test or benchmark the repository, so a quick test cannot run them. The files and targets that they name must exist.
DEVELOPER_COMMAND = re.compile(r"(\w+=\S+ )*(python3 )?(\./)?(tools/|tests/|build[\w-]*/tests/|ninja |meson )")
PROGRAM = re.compile(r"(?:build/src/app/)?dynaplan (?=\S)")


class Command(NamedTuple):
    place: str  # page#section
    text: str


def anchor(heading: str) -> str:
    """The anchor that GitHub gives a heading."""
    return re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")


def split_script(script: str) -> Iterator[str]:
    """Splits at line ends, except in quotes and here-documents and after a backslash."""
    for match in re.finditer(r"""(?:<<(\w+)\n.*?\n\1$|'[^']*'|"[^"]*"|\\\n|[^\n#])+|#[^\n]*""", script, re.M | re.S):
        if match[0].strip() and not match[0].startswith("#"):
            yield match[0].strip()


def commands_in(name: str, text: str) -> Iterator[Command]:
    """All commands in sh blocks, and the recognizable ones in indented blocks, which may also hold output."""
    place = name
    for match in re.finditer(FENCE.pattern + r"|^#+ ([^\n]+)|^ {4,}((?:\\\n|[^\n])+)", text, FENCE.flags):
        language, _, block, heading, indented = match.groups()
        if heading:
            place = f"{name}#{anchor(heading)}"
        elif language in ("sh", "bash"):
            yield from (Command(place, command) for command in split_script(block))
        elif indented and (PROGRAM.match(indented) or DEVELOPER_COMMAND.match(indented) or indented.startswith("curl ")):
            yield Command(place, next(split_script(indented)))


def commands() -> list[Command]:
    return [command for page in PAGES for command in commands_in(str(page.relative_to(ROOT)), page.read_text())]


def environment() -> dict[str, str]:
    """Has the program on the PATH, and no variable that could point it at a real server."""
    return {"PATH": f"{pathlib.Path(os.environ['DYNAPLAN']).resolve().parent}:{os.environ['PATH']}",
            **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}


def isolated(command: str, url: str = "") -> str:
    """Makes `serve` listen on a free port, and points clients at `url`."""
    command = re.sub(r" --set http\.listen=\S+| --url \S+", "", PROGRAM.sub("dynaplan ", command))
    command = command.replace("dynaplan serve", "dynaplan serve --set http.listen=127.0.0.1:0")
    return re.sub(r"dynaplan (control|status|usage|decisions \w+)", rf"\g<0> --url {url}", command)


def logged(process, log: pathlib.Path, pattern: str = r"http://127\.0\.0\.1:\d+(?=\D)") -> str:
    """Waits for a pattern in the output of a process; by default for the address of `serve`."""
    until(lambda: process.poll() is not None or re.search(pattern, log.read_text()), log.read_text)
    match = re.search(pattern, log.read_text())
    assert match, f"exited with status {process.returncode}: {log.read_text()}"
    return match[0]


def run_tests() -> None:
    sys.path.insert(0, str(ROOT / "tests" / "lint"))
    import case_runner

    case_runner.run()
