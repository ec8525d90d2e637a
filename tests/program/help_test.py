#!/usr/bin/env python3
"""Help, usage errors and hints for common input mistakes. Usage: help_test.py DYNAPLAN SOURCE_ROOT"""

import functools
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

PROGRAM, ROOT = pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[2]).resolve()
sys.path.insert(0, str(ROOT / "tests" / "lint"))
sys.argv = sys.argv[:1]

import case_runner  # noqa: E402


def run(*words: object, code: int = 0, program: pathlib.Path = PROGRAM) -> subprocess.CompletedProcess:
    done = subprocess.run([program, *map(str, words)], capture_output=True, text=True, timeout=60)
    assert done.returncode == code, done
    return done


@functools.cache
def help_of(command: str, flag: str = "--help") -> str:
    return run(*command.split(), flag).stdout


def groups(parent: str = "") -> dict[str, list[str]]:
    """The commands directly below this one, by the title that lists them."""
    sections = re.findall(r"^(.*commands):\n((?:  .*\n)+)", help_of(parent), re.M)
    return {title: re.findall(r"^  (\w+)", entries, re.M) for title, entries in sections}


def commands(parent: str = "") -> list[str]:
    """The command and all commands below it."""
    return [parent] + [found for names in groups(parent).values() for name in names for found in commands(f"{parent} {name}".strip())]


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()


class Help(Case):
    def test_help_fits_a_screen(self) -> None:
        for command in commands():
            with self.subTest(command):
                self.assertLessEqual(len(help_of(command).splitlines()), 42)
                self.assertEqual([line for line in help_of(command, "--help-all").splitlines()
                                  if len(line) > 100 and not line.startswith("Manual:")], [])

    def test_the_everyday_commands_come_first_and_each_command_has_a_group(self) -> None:
        self.assertEqual(list(groups()), ["Everyday commands", "Setup commands", "Analysis commands", "Other commands"])
        self.assertEqual(groups()["Everyday commands"], ["status", "usage", "decisions", "pause", "resume", "control"])
        self.assertEqual(list(groups("decisions")), ["Subcommands"])

    def test_help_all_adds_only_advanced_and_legacy_options(self) -> None:
        for command in commands():
            with self.subTest(command):
                full = help_of(command, "--help-all")
                self.assertEqual(re.sub(r"\n(Advanced options|Legacy flags):\n(  .*\n)+", "", full), help_of(command))
                self.assertNotRegex(full, r"FLOAT|INT in|NONNEGATIVE|POSITIVE|TEXT:")
        for flag in ("--no-correction", "--allow-unknown"):
            self.assertNotIn(flag, help_of("serve"))
            self.assertIn(flag, help_of("serve", "--help-all"))

    def test_options_show_choices_defaults_and_variables(self) -> None:
        self.assertRegex(help_of("publish"), r"--bus \{zmq,nats\}  .*\(default: zmq\)")
        self.assertIn("(env: NATS_SERVER)", help_of("publish"))
        self.assertRegex(help_of("profile query"), r"--isl N  .*\(required\)")

    def test_help_command_matches_the_flag(self) -> None:
        for command in commands():
            self.assertEqual(run("help", *command.split()).stdout, help_of(command))

    def test_missing_command_lists_the_commands(self) -> None:
        for command in ("", "config", "decisions", "profile"):
            self.assertIn(help_of(command), run(*command.split(), code=2).stderr)

    def test_manual_is_found_relative_to_the_executable(self) -> None:
        copy = self.directory / "prefix/bin/dynaplan"
        copy.parent.mkdir(parents=True)
        try:
            os.link(PROGRAM, copy)
        except OSError:
            shutil.copy(PROGRAM, copy)
        link = self.directory / "link"
        link.symlink_to(copy)
        self.assertIn("Manual: not installed", run("--help", program=link).stdout)
        for docs in (self.directory / "docs", self.directory / "prefix/share/doc/dynaplan/docs"):
            shutil.copytree(ROOT / "docs/reference", docs / "reference")
            self.assertIn(f"Manual: {docs}\n", run("--help", program=link).stdout)

    def test_reference_lists_every_command_and_exit_code(self) -> None:
        page = (ROOT / "docs/reference/cli.md").read_text()
        self.assertEqual(re.findall(r"^\| `([a-z ]+)` \|", page, re.M), [c for c in commands() if commands(c) == [c]])
        lines = re.findall(r"Exit codes:[^.]*", "".join(map(help_of, commands())))
        self.assertCountEqual(re.findall(r"^\| (\d+) \|", page, re.M), set(re.findall(r"\d+", " ".join(lines))))


class UsageErrors(unittest.TestCase):
    def test_mistyped_names_get_a_suggestion(self) -> None:
        for typed, meant in (("simualte", "simulate"), ("sim", "simulate"), ("Replay x", "replay"), ("confg show --json", "config"),
                             ("config chekc x", "check"), ("check x", "config check"), ("help decisions wacth", "watch"),
                             ("replay x --jsno", "--json"), ("replay x --explian=3", "--explain"), ("version", "--version"),
                             ("profile query x --isll 1 --osl 1", "--isl"), ("--confg x", "--config"),
                             ("config show -json", "--json"), ("--verison", "dynaplan --version")):
            with self.subTest(typed):
                self.assertIn(f"did you mean '{meant}'?", run(*typed.split(), code=2).stderr)

    def test_other_errors_name_the_problem(self) -> None:
        for typed, message in (("xylophone", "unknown command 'xylophone'"), ("replay x --zzz=secret", "unknown option '--zzz'"),
                               ("config schema x", "unexpected argument 'x'"), ("replay", "FILE is required"),
                               ("config show -- x --x", "unexpected argument '--x'"),
                               ("decisions show x", "ID: invalid value 'x': must be a non-negative number"),
                               ("profile query x --decode-gpus 0", "invalid value '0': must be an integer from 1 to 100000")):
            with self.subTest(typed):
                self.assertIn(f": {message}\nRun 'dynaplan ", run(*typed.split(), code=2).stderr)


class Inputs(Case):
    def test_no_correction_sets_its_field(self) -> None:
        self.assertRegex(run("config", "show", "--no-correction").stdout, r"no_correction\W+true")

    def test_control_warns_about_a_likely_wrong_unit(self) -> None:
        closed_port = self.enterContext(socket.socket())
        closed_port.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{closed_port.getsockname()[1]}"
        said = run("control", "ttft=0.5", "itl=30", "decode_scale_up_kv_rate=0.9", "--url", url, code=1).stderr
        self.assertEqual(re.findall(r"warning: (\w+): the unit", said), ["ttft", "decode_scale_up_kv_rate"])

    def test_replay_reads_a_journal_directory(self) -> None:
        steps, segment = self.directory / "steps.jsonl", self.directory / "000000000000.journal"
        steps.write_text('{"t":0,"event":"tick"}\n{"t":10,"event":"tick"}\n')
        self.assertIn("no journal segments", run("replay", self.directory, code=1).stderr)
        run("replay", steps, "--journal", segment)
        self.assertIn("cannot overwrite an input", run("replay", self.directory, "--effects", segment, code=2).stderr)
        self.assertGreater(json.loads(run("replay", self.directory, "--json").stdout)["summary"]["effects_verified"], 0)

    def test_replay_points_to_simulate_for_a_request_trace(self) -> None:
        trace = self.directory / "requests"
        for text in ("time,requests,isl,osl\n0,5,900,90\n60,5,900,90\n", '{"timestamp":0,"input_length":900,"output_length":90}\n'):
            trace.write_text(text)
            self.assertIn(f"dynaplan simulate {trace}", run("replay", trace, code=1).stderr)
        trace.write_text("neither kind\n")
        self.assertIn("no valid FPMs", run("replay", trace, code=1).stderr)

    def test_profile_latencies_in_seconds_get_a_warning(self) -> None:
        for per_ms, gpus, warned in ((1, 1, []), (1, 72, []), (0.001, 1, ["TTFT", "ITL"]), (0.001, 8, ["TTFT", "ITL"])):
            (self.directory / "prefill_raw_data.json").write_text(json.dumps({
                "prefill_isl": [500, 1000], "prefill_ttft": [50 * per_ms, 100 * per_ms], "prefill_thpt_per_gpu": [10000 / gpus] * 2}))
            (self.directory / "decode_raw_data.json").write_text(json.dumps({
                "x_kv_usage": [0.1, 0.8, 0.4], "y_context_length": [1000, 1000, 4000], "max_kv_tokens": 100000,
                "z_itl": [ms * per_ms for ms in (10, 40, 20)], "z_thpt_per_gpu": [rate / gpus for rate in (1000, 2000, 500)]}))
            self.assertEqual(re.findall(r"warning: .* (\w+) values .* seconds", run("profile", "show", self.directory).stderr), warned)

    def test_profile_syntax_error_names_the_line(self) -> None:
        (self.directory / "prefill_raw_data.json").write_text('{\n"prefill_isl": [1],\n"prefill_ttft": [1,,2]\n}\n')
        message = run("profile", "show", self.directory, code=1).stderr
        self.assertIn("line 3", message)
        self.assertNotIn("NaN", message)


if __name__ == "__main__":
    case_runner.run()
