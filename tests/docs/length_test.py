"""The manual must stay short enough to read."""

import unittest

import manual

WORDS_MAX = 47_000  # as `wc -w` counts them; about 3 hours of reading


class Length(unittest.TestCase):
    def test_the_manual_keeps_its_word_limit(self):
        pages = [manual.ROOT / "README.md", *manual.ROOT.glob("docs/**/*.md")]
        words = {str(page.relative_to(manual.ROOT)): len(page.read_text().split()) for page in pages}
        longest = ", ".join(f"{page} ({words[page]})" for page in sorted(words, key=words.get, reverse=True)[:5])
        self.assertLess(sum(words.values()), WORDS_MAX, f"shorten the manual; its longest pages are {longest}")


if __name__ == "__main__":
    manual.run_tests()
