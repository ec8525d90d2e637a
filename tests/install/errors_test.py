"""The installation commands stop before building, with one message that gives the remedy. They never run as root here."""

import os
import re
import shutil
import subprocess
import unittest

from installation import ROOT, TIMEOUT_S, main, scratch_directory

UNPRIVILEGED = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
COMMANDS = ("tools/setup --for build", "tools/package", "tools/install --prefix prefix")


class Errors(unittest.TestCase):
    def setUp(self):
        self.checkout = scratch_directory(self.addCleanup)
        shutil.copytree(ROOT / "tools", self.checkout / "tools")
        for name in ("meson.build", "meson_options.txt"):
            shutil.copy(ROOT / name, self.checkout)
        (self.checkout / "bin").mkdir()
        (self.checkout / "locked").mkdir(mode=0o555)
        if UNPRIVILEGED:
            for path in [self.checkout, *self.checkout.rglob("*")]:
                os.chown(path, UNPRIVILEGED["user"], UNPRIVILEGED["group"])

    def add_program(self, name, script):
        path = self.checkout / "bin" / name
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)

    def failure(self, command, status=1, **variables):
        environment = {"PATH": f"{self.checkout}/bin:{os.environ['PATH']}", "HOME": str(self.checkout), **variables}
        result = subprocess.run(command.split(), cwd=self.checkout, env=environment, text=True, timeout=TIMEOUT_S,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **UNPRIVILEGED)
        self.assertEqual(result.returncode, status, result.stdout)
        self.assertEqual(len(re.findall(r"tools/\w+: ", result.stdout)), 1, result.stdout)
        return result.stdout

    def test_missing_compiler(self):
        for command in COMMANDS:
            self.assertRegex(self.failure(command, CXX="absent++"), r"(?s)absent\+\+ +\(Debian package g\+\+\).*unset CXX")

    def test_missing_libraries_without_root(self):
        self.add_program("apt-get", "exit 100")
        setup = self.checkout / "tools/setup"
        setup.write_text(setup.read_text().replace(" zip.h ", " absent/zip.h ").replace(" zmq.h ", " absent/zmq.h "))
        for command in (*COMMANDS, "meson setup plain"):
            self.assertRegex(self.failure(command), r"sudo apt-get install -y --no-install-recommends libzip-dev libzmq3-dev\n")

    def test_another_system_gets_a_list(self):
        self.add_program("apt-get", "exit 100")
        release = self.checkout / "os-release"
        release.write_text('ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\n')
        setup = self.checkout / "tools/setup"
        setup.write_text(setup.read_text().replace(" zip.h ", " absent/zip.h ").replace("/etc/os-release", str(release)))
        output = self.failure("tools/setup --for build")
        self.assertRegex(output, r"absent/zip.h +\(Debian package libzip-dev\)\nInstall them with your system's package manager")
        self.assertNotIn("apt-get", output)

    def test_failed_download_of_the_plot_library(self):
        self.add_program("npm", "exit 1")
        self.assertIn("Check your network and npm settings", self.failure("meson setup plain"))

    def test_unwritable_prefix(self):
        remedy = f"cannot write to {self.checkout}/locked. Run with sudo, or choose another prefix"
        self.assertIn(remedy, self.failure("tools/install --prefix locked/new"))
        self.assertIn(remedy, self.failure("tools/install", DESTDIR="locked"))
        self.assertIn("meson.build is not a directory", self.failure("tools/install --prefix meson.build"))
        self.assertFalse((self.checkout / "build-install").exists())

    def test_unwritable_output_or_build_directory(self):
        for command in ("tools/package --output locked", "tools/setup --for build --configure locked"):
            self.assertIn(f"cannot write to {self.checkout}/locked. Change its owner", self.failure(command))

    def test_image_without_root(self):
        self.assertIn("--image requires root", self.failure("tools/package --image"))
        self.assertFalse((self.checkout / "build-release").exists())

    def test_invalid_arguments(self):
        self.assertIn("invalid revision 'a/b'", self.failure("tools/package --revision a/b", 2))
        self.assertIn("--prefix requires a value", self.failure("tools/install --prefix", 2))
        self.assertIn("unknown option '--deb'", self.failure("tools/package --deb", 2))


if __name__ == "__main__":
    main()
