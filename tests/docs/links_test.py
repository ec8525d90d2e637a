"""Relative links, anchors, and the page paths named in any file must exist."""

import pathlib
import re
import tempfile
import unittest

import manual

# Recorded or third-party data, and a test that makes up its own repository.
EXCLUDED = re.compile(r"tests/(vectors/|fuzz/corpus/|stored/[^/]+/|lint/tidy_test\.py)")
LINK = re.compile(r"\]\(([^)\s]+)|^\[[^\]]+\]: +(\S+)", re.M)
PAGE_PATH = re.compile(r"(?:(?<![\w/.-])|(?<=[\"']/)|(?<=doc/dynaplan/))(?:docs|proto)/[\w/-]+\.md(?:#[\w-]+)?")


def anchors(page):
    names = [manual.anchor(heading) for heading in re.findall(r"^#+ (.+)", manual.FENCE.sub("", page.read_text()), re.M)]
    return {f"{name}-{names[:i].count(name)}" if name in names[:i] else name for i, name in enumerate(names)}


def dead_links(root):
    files = [*root.iterdir(), *(path for top in (".ci", "docs", "proto", "src", "tests", "tools") for path in (root / top).rglob("*"))]
    for file in sorted(files):
        if not file.is_file() or EXCLUDED.match(str(file.relative_to(root))):
            continue
        text = file.read_text(errors="replace")
        if "\0" in text or ".md" not in file.suffix + text:
            continue
        targets = [(root, path) for path in PAGE_PATH.findall(text)]
        if file.suffix == ".md":
            prose = re.sub(r"`[^`\n]*`", "", manual.FENCE.sub("", text))
            targets += [(file.parent, inline or reference) for inline, reference in LINK.findall(prose)]
        for base, target in dict.fromkeys(targets):
            if re.match(r"\w+:", target):
                continue
            path, _, anchor = target.partition("#")
            linked = base / path if path else file
            if not linked.exists() or (anchor and linked.suffix == ".md" and anchor not in anchors(linked)):
                yield f"{file.relative_to(root)}: {target}"


class Links(unittest.TestCase):
    def test_the_repository_has_no_dead_link(self):
        dead = list(dead_links(manual.ROOT))
        self.assertEqual(len(dead), 0, "\n" + "\n".join(dead))

    def test_the_index_links_every_page(self):
        docs = manual.ROOT / "docs"
        linked = {docs / inline for inline, _ in LINK.findall((docs / "README.md").read_text())} | {docs / "README.md"}
        self.assertEqual([str(page.relative_to(docs)) for page in docs.rglob("*.md") if not {page, page.parent} & linked], [])

    def test_dead_files_anchors_and_paths_are_found(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        docs = root / "docs"
        docs.mkdir()
        (docs / "a.md").write_text("# Why `not`?\n# Why not\n```sh\n# code\n[x](ignored.md)\n```\n"
                                   "[x](#why-not) [x](a.md#why-not-1) [x](https://example.com) [x](b.md) [x](#code)\n")
        (root / "main.cpp").write_text(f"// See {docs.name}/a.md and {docs.name}/c.md.\n")
        self.assertEqual([line.split(": ")[1] for line in dead_links(root)], ["b.md", "#code", f"{docs.name}/c.md"])


if __name__ == "__main__":
    manual.run_tests()
