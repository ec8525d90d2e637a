"""tools/deploy/Dockerfile installs the libraries that the program asks for, and no others: `image_test.py DYNAPLAN`."""

import re
import shutil
import subprocess
import sys
import unittest

import foreign

DYNAPLAN = sys.argv.pop(1) if len(sys.argv) > 1 else "dynaplan"
RECIPE = (foreign.HERE.parents[2] / "tools/deploy" / "Dockerfile").read_text()
IN_EVERY_IMAGE = {"libc6", "libgcc-s1"}
OF_SANITIZERS = re.compile(r"lib(a|l|t|ub)san\.")


class Image(unittest.TestCase):
    def test_its_libraries(self):
        listed = set(re.search(r"--no-install-recommends (.*?) && rm", RECIPE.replace("\\\n", " "), re.S)[1].split())
        dynamic = subprocess.run(["readelf", "-d", DYNAPLAN], capture_output=True, text=True, check=True).stdout
        needed = [name for name in re.findall(r"NEEDED.*\[(.*)\]", dynamic) if not OF_SANITIZERS.match(name)]
        self.assertGreater(len(needed), 5)
        owners = set()
        for name in needed:
            found = subprocess.run(["dpkg", "-S", f"*/{name}"], capture_output=True, text=True).stdout
            owner = re.search(rf"^([^:,\s]+)(?::\w+)?: (?:/usr)?/lib/[^/]+/{re.escape(name)}$", found, re.M)
            self.assertIsNotNone(owner, f"no package has {name}: {found}")
            owners.add(owner[1])
        self.assertEqual(listed - {"ca-certificates"}, owners - IN_EVERY_IMAGE)

    def test_the_user_owns_the_working_folder_and_finds_the_program(self):
        stage = RECIPE.rpartition("\nFROM ")[2]
        user, folder = re.search(r"^USER (\d+)", stage, re.M)[1], re.search(r"^WORKDIR (\S+)", stage, re.M)[1]
        self.assertRegex(stage, rf"RUN install -d -o {user} .* {folder}\n")
        self.assertRegex(stage, r"COPY .* /usr/local/bin/dynaplan\n")


if __name__ == "__main__":
    if shutil.which("dpkg") is None or shutil.which("readelf") is None or "ID=debian" not in open("/etc/os-release").read():
        print("only Debian can say which of its packages has a library: skipped")
        sys.exit(77)
    foreign.run_cases()
