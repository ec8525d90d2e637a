"""Follows the installation guide from a clone of the current commit to a working program in a prefix."""

import shlex
import shutil
import unittest

from installation import ROOT, Installation, guide_commands, main, run, scratch_directory


class Prefix(unittest.TestCase):
    def test_clone_install_and_use(self):
        home = scratch_directory(self.addCleanup)
        clone, prefix = home / "dynaplan", home / "prefix"

        def follow(heading, directory):
            script = guide_commands(heading).replace("REPOSITORY_URL", ROOT.as_uri()).replace("~/.local", shlex.quote(str(prefix)))
            run("bash", "-ec", script, cwd=directory)
            return {path for path in prefix.rglob("*") if path.is_file()}

        follow("Get the source", home)
        by_meson = follow("Use Meson directly", clone)
        self.assertIn(prefix / "bin/dynaplan", by_meson)
        self.assertEqual(follow("Uninstall", clone), set())
        self.assertEqual(follow("Install into a prefix", clone), by_meson)
        shutil.rmtree(clone)

        launcher = ["env", "-i", "-C", home, f"PATH={prefix}/bin:/usr/bin:/bin"]
        installed = Installation(launcher, home, home / "planner.yaml", ["dynaplan", "serve", "--config", "planner.yaml"])
        installed.check_first_use(self)
        self.assertIn(f"{prefix}/share/doc/dynaplan/docs", installed.dynaplan("--help"))


if __name__ == "__main__":
    main()
