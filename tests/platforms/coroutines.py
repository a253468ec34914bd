#!/usr/bin/python3
"""Every way to build keeps coroutines from what g++ 12 gets wrong in them (.ci/units.cmake).

It configures each way, compiles nothing, and reads the commands.
"""
import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PACKAGER = "-O3 -flto=auto -ffat-lto-objects -ftree-vectorize -ftree-slp-vectorize"
# The value of CXXFLAGS, and the arguments of CMake.
WAYS = [
    ("", ["--preset", "release"]),
    ("", ["--preset", "optimized", "-DCARTWHEEL_PROFILE=use"]),
    (PACKAGER, ["-DCMAKE_BUILD_TYPE=None"]),
    (PACKAGER, ["-DCMAKE_BUILD_TYPE=Release", "-DCARTWHEEL_UNITY=OFF", "-DCMAKE_INTERPROCEDURAL_OPTIMIZATION=ON"]),
]
COROUTINES = {file for folder in ("resp", "storage", "cluster", "server", "tests")
              for pattern in ("*.h", "*.cc") for file in (ROOT / folder).rglob(pattern)
              if re.search(rb"\bco_(await|return|yield)\b", file.read_bytes())}


def is_on(option, command):
    """The last of -fOPTION and -fno-OPTION counts. Returns None if the command has neither."""
    found = re.findall(rf" -f(no-)?{option}\b", command)
    return found[-1] == "" if found else None


def check(flags, arguments, build):
    subprocess.run(["cmake", "-S", ROOT, "-B", build, "-G", "Ninja", *arguments], check=True, stdout=subprocess.DEVNULL,
                   env=os.environ | {"CXX": "g++", "CXXFLAGS": flags})
    seen = set()
    for entry in json.loads((build / "compile_commands.json").read_text()):
        file, command = Path(entry["file"]), entry["command"]
        assert is_on("tree-slp-vectorize", command) is False, f"the vectorizer is not off: {command}"
        included = re.findall(r'#include "(.*\.cc)"', file.read_text())
        if found := COROUTINES & {file, *(ROOT / path for path in included)}:
            seen |= found
            assert is_on("lto", command) is False, f"the linker may optimise a coroutine: {command}"
            assert not is_on("profile-use", command), f"a profile optimises a coroutine: {command}"
            assert "cmake_pch" not in command, f"a coroutine has a precompiled header: {command}"
    return seen


def main():
    assert COROUTINES, "no source has a coroutine"
    seen = set()
    for flags, arguments in WAYS:
        with tempfile.TemporaryDirectory() as build:
            seen |= check(flags, arguments, Path(build))
    assert seen == COROUTINES, f"a coroutine must be in a source, not in a header: {COROUTINES - seen}"


if __name__ == "__main__":
    main()
