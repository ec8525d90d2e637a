"""The parts of tools/score."""
