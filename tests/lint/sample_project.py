"""A small Meson project with copies of .ci/run and tools/test. Its tests are shell commands."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPIED = (".ci/run", "tools/test")
SETUP = '#!/bin/sh\nfolder=${2:-build}\n[ -e "$folder/build.ninja" ] || meson setup "$folder" >/dev/null\n'
START = """project('sample')
sh = find_program('sh')
foreach name : ['unused', 'measure']
  made = custom_target(name, output: name, command: ['touch', '@OUTPUT@'], build_by_default: name == 'unused')
endforeach
alias_target('benchmarks', made)
"""


def sample_test(name: str, suites: list[str], command: str = "true", more: str = "", build: str = "touch") -> str:
    """The test needs the file NAME.built, and leaves NAME.ran."""
    return (f"test('{name}', sh, suite: {suites}, args: ['-c', 'test -e {name}.built && touch {name}.ran && {command}'], {more}\n"
            f"  depends: custom_target(output: '{name}.built', command: ['{build}', '@OUTPUT@']))\n")


class SampleCase(unittest.TestCase):
    def project(self, *tests: str) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="a sample ")))
        for name in COPIED:
            (self.root / name).parent.mkdir(exist_ok=True)
            shutil.copy(ROOT / name, self.root / name)
        shutil.copytree(ROOT / "tools/test_runner", self.root / "tools/test_runner")
        (self.root / "src/edge").mkdir(parents=True)
        (self.root / "tools/setup").write_text(SETUP)
        (self.root / "tools/setup").chmod(0o755)
        (self.root / "meson.build").write_text(START + "".join(tests))
        (self.root / ".gitignore").write_text("/build*\n")

    def call(self, command: str, *words: str) -> subprocess.CompletedProcess:
        return subprocess.run([self.root / command, *words], capture_output=True, text=True, env=os.environ | {"CI": ""})

    def files(self, suffix: str, folder: str = "build") -> set[str]:
        return {path.stem for path in (self.root / folder).glob(f"*.{suffix}")}

    def listed(self, *words: str) -> set[str]:
        done = self.call("tools/test", "--list", *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return {line.partition(": ")[2] for line in done.stdout.splitlines() if line.startswith("build")}
