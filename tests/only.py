#!/usr/bin/python3
"""Finds the tests that a name means, for `make test ONLY=name`.

    tests/only.py --targets NAME   prints what has to be built for them
    tests/only.py NAME             runs them
    tests/only.py --self-test

A name is a file with tests, or the source that it mirrors (`ring`, `cluster/ring/ring.cc`), a folder (`server/ops`), a
suite or a test (`Ring`, `Ring.Preference*`), or a script that tests/CMakeLists.txt adds (`tutorial`).
"""
import difflib
import fnmatch
import re
import subprocess
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parent
BUILD = TESTS.parent / "build"
CC_TEST = re.compile(r"^TEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)\)", re.MULTILINE)
PYTHON_NAME = re.compile(r"^class (\w+)|^    def (test\w+)", re.MULTILINE)
SCRIPTS = re.findall(r"add_test\(NAME (\w+) ", (TESTS / "CMakeLists.txt").read_text())


def tests_in(file):
    """Returns each test as Suite.Name."""
    if file.suffix == ".cc":
        return [".".join(names) for names in CC_TEST.findall(file.read_text())]
    tests, suite = [], ""
    for new_suite, test in PYTHON_NAME.findall(file.read_text()):
        suite = new_suite or suite
        tests += [f"{suite}.{test}"] if test else []
    return tests


def files():
    return sorted([*TESTS.rglob("*_test.cc"), *TESTS.glob("process/*_test.py")])


def stem_of(path):
    return re.sub(r"^tests/|(_test)?(\.cc|\.h|\.py)?/?$", "", str(path))


def chosen_by(name):
    """Returns the tests for each program, which is a target or a Python file."""
    chosen = {}
    for file in files():
        path = file.relative_to(TESTS)
        is_whole = f"/{stem_of(path)}".endswith(f"/{stem_of(name)}") or Path(stem_of(name)) in path.parents
        tests = [test for test in tests_in(file)
                 if is_whole or any(fnmatch.fnmatchcase(test, pattern) for pattern in (name, f"{name}.*"))]
        if tests:
            chosen.setdefault(file if file.suffix == ".py" else f"{path.parts[0]}_tests", []).extend(tests)
    return chosen


def targets_of(name):
    if name in SCRIPTS:
        return ["all"]
    if chosen := chosen_by(name):
        return sorted({"cartwheel-server" if isinstance(program, Path) else program for program in chosen})
    known = {*SCRIPTS, *(stem_of(file.name) for file in files()),
             *(test.split(".")[0] for file in files() for test in tests_in(file))}
    near = " or ".join(difflib.get_close_matches(name, sorted(known)))
    sys.exit(f"no file, folder, suite or test is called '{name}'" + (f"; did you mean {near}?" if near else ""))


def run(name):
    if name in SCRIPTS:
        return subprocess.call(["ctest", "--test-dir", BUILD, "--output-on-failure", "--no-tests=error", f"-R^{name}$"])
    status = 0
    for program, tests in chosen_by(name).items():
        if isinstance(program, Path):
            status |= subprocess.call([sys.executable, "-B", program.name, *tests], cwd=program.parent)
            continue
        # A test with parameters is called Prefix/Suite.Name/Parameter. One argument could not hold a folder's names.
        flags = BUILD / "only.flags"
        flags.write_text("--gtest_filter=" + ":".join(f"{test}:*/{test}/*" for test in tests) + "\n")
        status |= subprocess.call([BUILD / "tests" / program, "--gtest_brief=1", f"--gtest_flagfile={flags}"])
    return status != 0


def self_test():
    hlc = chosen_by("hlc")
    assert list(hlc) == ["cluster_tests"], hlc
    for name in ("hlc_test", "cluster/record/hlc.cc", "tests/cluster/record/hlc_test.cc"):
        assert chosen_by(name) == hlc, name
    test = hlc["cluster_tests"][0]
    assert chosen_by(test) == {"cluster_tests": [test]}
    assert test in chosen_by(test.split(".")[0])["cluster_tests"]
    assert set(hlc["cluster_tests"]) < set(chosen_by("cluster/record/")["cluster_tests"])
    assert targets_of("stored") == ["cartwheel-server", "process_tests"]
    assert targets_of("tutorial") == ["all"]
    assert not chosen_by("lc")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["--self-test"]:
            self_test()
        case ["--targets", wanted]:
            print(*targets_of(wanted))
        case [wanted]:
            sys.exit(run(wanted))
        case _:
            sys.exit(__doc__)
