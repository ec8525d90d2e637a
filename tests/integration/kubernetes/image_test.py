"""tools/deploy/Dockerfile installs the Debian package, which tests/install covers."""

import re
import unittest

import foreign

RECIPE = (foreign.HERE.parents[2] / "tools/deploy" / "Dockerfile").read_text()


class Image(unittest.TestCase):
    def test_the_final_stage_installs_the_package_of_the_build_stage(self):
        build, _, stage = RECIPE.rpartition("\nFROM ")
        output = re.search(r"^RUN tools/package --output (\S+)$", build, re.M)[1]
        copy = re.search(rf"^COPY --from=build {output}/dynaplan_\*.deb (\S+)$", stage, re.M)[1]
        self.assertRegex(stage, rf"apt-get install .* {copy} ")

    def test_the_user_owns_the_working_folder_and_finds_the_program(self):
        stage = RECIPE.rpartition("\nFROM ")[2]
        user, folder = re.search(r"^USER (\d+)", stage, re.M)[1], re.search(r"^WORKDIR (\S+)", stage, re.M)[1]
        self.assertRegex(stage, rf"RUN install -d -o {user} .* {folder}\n")
        self.assertRegex(stage, r"ln -s /usr/bin/dynaplan /usr/local/bin/dynaplan\n")


if __name__ == "__main__":
    foreign.run_cases()
