"""Checks what `meson install` installs from an existing build directory, and the Debian package made from it."""

import json
import os
import re
import unittest

from installation import ROOT, main, need, run, scratch_directory


def merged_output(*words, **options):
    return run("sh", "-c", '"$@" 2>&1', "sh", *words, **options)


class Contents(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch_directory(cls.addClassCleanup)
        run("meson", "install", "-C", os.environ["DYNAPLAN_BUILD"], "--no-rebuild", "--destdir", cls.scratch / "stage")
        cls.program = next(cls.scratch.rglob("bin/dynaplan"))
        cls.prefix = cls.program.parents[1]
        cls.docs = cls.prefix / "share/doc/dynaplan"

    def complete(self, line):
        script = 'source "$0"; COMP_WORDS=(dynaplan "$@"); COMP_CWORD=$#; _dynaplan; echo "${COMPREPLY[@]}"'
        return merged_output("bash", "-c", script, self.prefix / "share/bash-completion/completions/dynaplan", *line.split(" ")).split()

    def test_relative_links_lead_to_installed_files(self):
        links = [(page, link) for page in self.docs.rglob("*.md") for link in re.findall(r"\]\(([^\s:#)]+)[#)]", page.read_text())]
        self.assertGreater(len(links), 20)
        self.assertEqual([f"{page.relative_to(self.docs)}: {link}" for page, link in links if not (page.parent / link).exists()], [])

    def test_notices_name_every_library(self):
        libraries = set(re.findall(r"^library +(\S+)", (ROOT / "tools/setup").read_text(), re.M))
        libraries.remove("doctest_headers")  # only in tests
        package = json.loads((ROOT / "tools/meson_support/npm/package.json").read_text())
        libraries |= {" ".join(pair) for pair in package["dependencies"].items()}
        notices = (self.docs / "THIRD_PARTY_NOTICES.txt").read_text().lower()
        self.assertEqual([name for name in libraries if name.lower() not in notices], [])

    def test_completion(self):
        for line, expected in {
            "ser": ["serve"],
            "decisions wa": ["watch", "wait"],
            "decisions wait --json --time": ["--timeout"],
            "serve --max-gpu-b": ["--max-gpu-budget"],
            "publish --bus ": ["zmq", "nats"],
            "publish --bus =": ["zmq", "nats"],
            "publish --bus = n": ["nats"],
            "serve --config ": [],
            "replay it's[1].jsonl ": [],
        }.items():
            self.assertCountEqual(self.complete(line), expected, line)

    def test_man_page_has_the_whole_help_of_each_command(self):
        need("groff")
        page = self.prefix / "share/man/man1/dynaplan.1"
        self.assertEqual(merged_output("groff", "-man", "-Tutf8", "-ww", "-z", page), "")
        text = "".join(run("groff", "-man", "-Tutf8", "-P-cbou", page).split())
        self.assertNotIn(str(ROOT / "docs"), text)
        for command in [*self.complete(""), "decisions watch", "config check"]:
            self.assertTrue("".join(run(self.program, *command.split(), "--help-all").split()) in text, command)

    def test_debian_package(self):
        need("dpkg-shlibdeps", "systemd-analyze")
        package = run("env", "DPKG_DEB_COMPRESSOR_TYPE=none", ROOT / "tools/packaging/make-deb", self.prefix, "1", self.scratch).strip()
        self.assertRegex(run("dpkg-deb", "--field", package, "Depends"), r"tzdata, .*libc6 \(>= .*libzmq5")
        tree = self.scratch / "package"
        run("dpkg-deb", "--raw-extract", package, tree)
        program = tree / "usr/bin/dynaplan"
        self.assertNotIn(".symtab", run("readelf", "--sections", program))

        config = tree / (tree / "DEBIAN/conffiles").read_text().strip("/\n")
        self.assertNotIn("warning", merged_output(program, "config", "check", config, cwd=self.scratch))

        # The check requires the unit's program to exist.
        unit = tree / "lib/systemd/system/dynaplan.service"
        unit.write_text(unit.read_text().replace("/usr/bin/dynaplan", str(program)))
        self.assertNotIn("dynaplan", merged_output("systemd-analyze", "verify", "--man=no", unit))
        run("systemd-analyze", "security", "--offline=yes", "--threshold=20", unit)


if __name__ == "__main__":
    main()
