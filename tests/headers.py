#!/usr/bin/env python3
"""Parses each source alone, which finds includes that are missing.

The build compiles several sources as one, so a source can live on the includes of its neighbour. Most of a source's
time is that of its headers. So similar sources share a precompiled header here. It holds only what each of them
includes anyway, and so hides nothing.

    tests/headers.py [JOBS [PART PARTS]]     all sources, or one of so many parts of them; any number names a part
    tests/headers.py --self-test             whether a source is found that lives on its neighbour
"""
import concurrent.futures
import functools
import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parent.parent
GROUP = 16
INCLUDE = re.compile(r'^#include ([<"].*?[>"])', re.MULTILINE)


def words_of(*command):
    return subprocess.check_output(command, cwd=ROOT, text=True).split()


COMPILER = ["clang++-22", "-std=c++23", f"-I{ROOT}", '-DCARTWHEEL_TESTS_DIR=""', '-DCARTWHEEL_SERVER=""',
            "-DCARTWHEEL_SLOWDOWN=1", *words_of("pkg-config", "--cflags", "libuv", "spdlog", "luajit")]


@functools.cache
def includes_of(path):
    """All that a file includes, by itself or through headers of the project."""
    named = [f'"{pathlib.Path(path).parent}/{name[1:]}' if name[0] == '"' and "/" not in name else name
             for name in INCLUDE.findall((ROOT / path).read_text())]
    return frozenset(named).union(*(includes_of(name[1:-1]) for name in named if name[0] == '"'))


def groups_of(sources):
    left = sorted(sources, key=lambda source: -len(includes_of(source)))
    while left:
        group = [left.pop(0)]
        shared = includes_of(group[0])
        while left and len(group) < GROUP:
            nearest = max((len(shared & includes_of(source)), source) for source in left)[1]
            shared &= includes_of(nearest)
            left.remove(nearest)
            group.append(nearest)
        yield group


def errors_of(*arguments):
    done = subprocess.run([*COMPILER, *arguments], cwd=ROOT, capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else done.stderr or f"{arguments[-1]}: exit status {done.returncode}\n"


def check(group):
    """Returns the compiler's errors."""
    shared = frozenset.intersection(*map(includes_of, group))
    with tempfile.TemporaryDirectory() as scratch:
        header = pathlib.Path(scratch, "shared.h")
        header.write_text("".join(f"#include {name}\n" for name in sorted(shared)))
        compiled = f"{header}.pch"
        return (errors_of("-fpch-instantiate-templates", "-o", compiled, "-xc++-header", header) or
                "".join(errors_of("-fsyntax-only", "-include-pch", compiled, source) for source in group))


def self_test():
    with tempfile.TemporaryDirectory() as scratch:
        sound, planted = pathlib.Path(scratch, "sound.cc"), pathlib.Path(scratch, "planted.cc")
        sound.write_text("#include <cstdint>\n#include <set>\nstd::set<uint8_t> a;\n")
        planted.write_text("#include <cstdint>\nstd::set<uint8_t> b;\n")
        errors = check([sound, planted])
    if "planted.cc:2" not in errors or "sound.cc" in errors:
        sys.exit(f"headers: the planted fault is not found\n{errors}")


def main(jobs=2, part=0, parts=1):
    sources = words_of("git", "ls-files", "*.cc", ":!redis-compat")
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        # GoogleTest is one include, and more than all others.
        tests = [source for source in sources if source.endswith("_test.cc")]
        others = [source for source in sources if source not in tests]
        groups = [*groups_of(others), *groups_of(tests)][part % parts::parts]
        errors = "".join(pool.map(check, groups))
    if errors:
        sys.exit(errors)
    print(f"headers: each of {sum(map(len, groups))} sources includes what it uses")


if __name__ == "__main__":
    if sys.argv[1:] == ["--self-test"]:
        self_test()
    else:
        main(*map(int, sys.argv[1:]))
