"""Runs a module of CPython's tests, and compares the failures with known-differences.txt.

It is meant for a simulated machine. It exits with 1 if another test fails, or if a listed one does not.
"""

import fnmatch
import importlib
import inspect
import os
import re
import resource
import sys
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path

from test import support

OUTSIDE_HOST = re.compile(
    r"""['"][^'"\s]*\.(org|com|net|edu|de|nl)\b|['"](?!127\.|0\.0\.0\.0)\d+\.\d+\.\d+\.\d+|ff02::|transient_internet"""
)


def flatten(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    for test in suite:
        if isinstance(test, unittest.TestSuite):
            yield from flatten(test)
        else:
            yield test


def name_of(test: unittest.TestCase) -> str:
    return test.id().split()[0].removeprefix("test.")


def names_outside_host(test: unittest.TestCase) -> bool:
    method = getattr(test, test._testMethodName)
    return bool(OUTSIDE_HOST.search(inspect.getsource(method)))


def known_differences(module: str) -> list[str]:
    lines = Path(__file__).with_name("known-differences.txt").read_text().splitlines()
    return [line for line in lines if line.lstrip("!").startswith(module + ".")]


def main(module: str) -> int:
    os.chdir(tempfile.mkdtemp())
    support.use_resources = []  # neither the network nor much memory
    resource.setrlimit(resource.RLIMIT_NOFILE, (2048, 2048))  # some tests open as many as they may
    support.verbose = 0
    known = known_differences(module)
    left_out = [pattern[1:] for pattern in known if pattern.startswith("!")]
    expected = [pattern for pattern in known if not pattern.startswith("!")]
    suite = unittest.TestSuite()
    for test in flatten(unittest.defaultTestLoader.loadTestsFromModule(importlib.import_module("test." + module))):
        if not names_outside_host(test) and not any(fnmatch.fnmatch(name_of(test), pattern) for pattern in left_out):
            suite.addTest(test)
    result = unittest.TextTestRunner(verbosity=2).run(suite)

    failures = {name_of(test): trace.splitlines()[-1] for test, trace in result.failures + result.errors}
    surprises = [f"{pattern} does not fail any more" for pattern in expected if not fnmatch.filter(failures, pattern)]
    for name, error in failures.items():
        if not any(fnmatch.fnmatch(name, pattern) for pattern in expected):
            surprises.append(f"{name} fails: {error}")
    passed = result.testsRun - len(result.skipped) - len(failures)
    for surprise in surprises:
        print("RESULT", surprise)
    print(f"RESULT {module}: {passed} pass, {len(failures)} fail, {len(result.skipped)} skip themselves")
    return 1 if surprises or passed <= 0 else 0


if __name__ == "__main__":
    os._exit(main(sys.argv[1]))  # a failed test may have left a thread
