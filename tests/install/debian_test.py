"""Builds the package, then installs, uses, upgrades and removes it in a minimal Debian root. Needs root and an apt source."""

import os
import pathlib
import platform
import re
import shutil
import sys
import unittest

from installation import ROOT, Installation, guide_commands, main, run, scratch_directory

RELEASE = platform.freedesktop_os_release()


def bootstrap(root):
    """Uses this machine's release and apt source. Returns the words that run a command in the new root."""
    codename = RELEASE["VERSION_CODENAME"]
    sources = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", f"Codename: {codename}").split()
    assert sources, f"apt has no package list for Debian {codename}: run apt-get update"
    # With a private mount namespace, an interrupted run leaves nothing mounted.
    run("unshare", "--mount", "debootstrap", "--variant=minbase", codename, root, sources[0])
    proxies = [f"{name}={value}" for name, value in os.environ.items() if name.endswith("_proxy")]
    return ["chroot", root, "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive", *proxies]


def contents(*directories):
    return {path: path.read_bytes() for directory in directories for path in directory.rglob("*") if path.is_file()}


class DebianPackage(unittest.TestCase):
    def test_install_use_upgrade_and_remove(self):
        build, install = guide_commands("Debian package").splitlines()
        package = pathlib.Path(run("sh", "-c", build, cwd=ROOT).strip())
        root = scratch_directory(self.addCleanup) / "debian"
        inside = bootstrap(root)
        copy = root / package.relative_to(ROOT)
        copy.parent.mkdir()
        shutil.copy(package, copy)
        run(*inside, "apt-get", "update")
        run(*inside, "sh", "-c", install.removeprefix("sudo ") + " --no-install-recommends")
        self.assertEqual(list((root / "etc/systemd").rglob("dynaplan.service")), [], "the service must not be enabled")
        run(*inside, "sh", "-ec", guide_commands("Run the service"))

        unit = dict(re.findall(r"^(\w+)=(.*)$", (root / "lib/systemd/system/dynaplan.service").read_text(), re.M))
        as_service = [*inside, "setpriv", "--reuid", unit["User"], "--regid", unit["Group"], "--clear-groups", "--no-new-privs",
                      "env", "-C", unit["WorkingDirectory"]]
        config, state = root / "etc/dynaplan/planner.yaml", root / "var/lib/dynaplan"
        installed = Installation(as_service, state, config, unit["ExecStart"].split())
        decision = installed.check_first_use(self)

        before = contents(config.parent, state)
        upgrade = pathlib.Path(run(ROOT / "tools/package", "--revision", "2", "--output", root).strip())
        run(*inside, "apt-get", "install", "-y", "--no-install-recommends", f"/{upgrade.name}")
        self.assertRegex(run(*inside, "dpkg-query", "--show", "dynaplan"), r"-2$")
        self.assertTrue(contents(config.parent, state) == before, "the upgrade changed configuration or data")
        with installed.serving() as url:
            self.assertEqual(installed.first_decision(url), decision)

        before = contents(config.parent, state)
        run(*inside, "apt-get", "remove", "-y", "dynaplan")
        self.assertEqual(list((root / "usr").rglob("dynaplan*")), [])
        self.assertTrue(contents(config.parent, state) == before, "the removal changed configuration or data")
        run(*inside, "apt-get", "purge", "-y", "dynaplan")
        del before[config]
        self.assertTrue(contents(config.parent, state) == before, "a purge must delete only the configuration")


if __name__ == "__main__":
    if os.geteuid() != 0 or RELEASE["ID"] != "debian" or not shutil.which("debootstrap"):
        print("this test needs Debian, root and debootstrap")
        sys.exit(1 if os.environ.get("CI") == "true" else 77)
    main()
