"""Which files tools/meson_support/unity.py compiles together."""

import os
import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools/meson_support"))

import case_runner  # noqa: E402
import unity  # noqa: E402


def local(declaration):
    return f"namespace {{\n{declaration}\n}}  // namespace\n"


class Grouping(unittest.TestCase):
    def sources(self, *texts, header=""):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "header.hpp").write_text(header)
        paths = [self.folder / f"{index}.cpp" for index in range(len(texts))]
        for path, text in zip(paths, texts):
            path.write_text(text)
        return paths

    def unit_count(self, *texts, header=""):
        return len(unity.group(self.sources(*texts, header=header)))

    def test_different_names_and_equal_aliases_share_a_unit(self):
        self.assertEqual(self.unit_count(local("using Json = json;\nint a(int n);"), local("using Json = json;\nint b(int n);")), 1)

    def test_each_kind_of_local_name_separates_files(self):
        for declaration in ("int name(double n) {", "struct name final : Base {", "enum class name : int {", "constexpr int name = 1;",
                            "const std::function<int(int a)> name{};", "using name = int;", "using other::name;",
                            "template <class T>\nconst T& name(T) {"):
            with self.subTest(declaration):
                self.assertEqual(self.unit_count(local(declaration), "int name(int n) {\n"), 2)

    def test_a_local_name_does_not_hide_a_name_in_the_header_of_another_file(self):
        self.assertEqual(self.unit_count(local("int name(int);"), '#include "header.hpp"\n', header="int name(double);\n"), 2)

    def test_a_using_directive_exposes_a_shared_test_header(self):
        include = '#include "header.hpp"\n'
        texts = include + local("struct Rig {"), include + "using namespace testing;\n"
        self.assertEqual(self.unit_count(*texts, header="struct Rig {\n"), 2)

    def test_a_namespace_named_after_the_file_keeps_its_names_apart(self):
        def in_namespace(name, outside=""):
            return f"{outside}namespace a::{name} {{\nusing namespace b;\n{local('int name;')}}}  // namespace a::{name}\n"
        self.assertEqual(self.unit_count(in_namespace("0"), in_namespace("1")), 1)
        self.assertEqual(self.unit_count(in_namespace("other"), in_namespace("other")), 2)
        self.assertEqual(self.unit_count(in_namespace("0", local("int outside;")), in_namespace("1", local("int outside;"))), 2)

    def test_two_files_of_one_name_do_not_share_their_namespace(self):
        text = "namespace 0 {\nint name;\n}  // namespace 0\n"
        self.assertEqual(len(unity.group(self.sources(text) + self.sources(text))), 2)

    def test_a_full_unit_takes_no_more_files(self):
        self.assertEqual(self.unit_count("\n" * unity.UNIT_LINES, "\n"), 2)

    def test_an_unchanged_unit_keeps_its_timestamp(self):
        arguments = [str(self.sources("int a;\n")[0]), "--", str(self.folder / "unit.cpp")]
        unity.main(arguments)
        os.utime(arguments[-1], (1, 1))
        unity.main(arguments)
        self.assertEqual(os.stat(arguments[-1]).st_mtime, 1)

    def test_too_few_units_is_an_error(self):
        sources = self.sources(local("int a;"), local("int a;"))
        with self.assertRaisesRegex(SystemExit, "needs 2 units"):
            unity.main([*map(str, sources), "--", str(self.folder / "unit.cpp")])


if __name__ == "__main__":
    case_runner.run()
