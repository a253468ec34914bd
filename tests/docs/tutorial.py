"""Types the commands of docs/tutorial.md into the shell that it names, and compares what they print.

A line of the page that ends in "..." is the start of the printed line. Usage: tutorial.py SERVER
"""
import contextlib
import os
import subprocess
import sys
import tempfile
from pathlib import Path

PAGE = (Path(__file__).resolve().parents[2] / "docs/tutorial.md").read_text()
SHELL = next(line for line in PAGE.splitlines() if line.startswith("unshare ")).split()
MARK = "==== next command"


def steps():
    """Returns each command with the lines that it prints."""
    found = []
    for block in PAGE.split("```console\n")[1:]:
        for line in block.split("```")[0].splitlines():
            if line.startswith("$ "):
                found.append((line[2:], []))
            else:
                found[-1][1].append(line)
    return found


def matches(wanted, printed):
    return printed.startswith(wanted[:-3]) if wanted.endswith("...") else printed == wanted


def in_terminal(command, environment):
    """Returns what the command prints. redis-cli prints in another form to a pipe."""
    ours, theirs = os.openpty()
    process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=theirs, stderr=theirs)
    os.close(theirs)
    output = b""
    with contextlib.suppress(OSError):  # the terminal has closed
        while piece := os.read(ours, 65536):
            output += piece
    process.wait()
    return output.decode().replace("\r\n", "\n")


def main():
    if subprocess.run([*SHELL, "-c", "true"]).returncode != 0:
        sys.exit(77)
    script = "".join(f"{command}\necho '{MARK}'\n" for command, _ in steps())
    with tempfile.TemporaryDirectory() as directory:
        environment = {**os.environ, "TMPDIR": directory,
                       "PATH": f"{Path(sys.argv[1]).resolve().parent}:{os.environ['PATH']}"}
        # All processes of the shell end with it.
        outputs = in_terminal(["timeout", "-s", "KILL", "300", SHELL[0], "--pid", "--kill-child", *SHELL[1:], "-c",
                               script], environment).split(MARK + "\n")
    for (command, wanted), text in zip(steps(), outputs):
        printed = text.rstrip("\n").splitlines()
        if len(printed) != len(wanted) or not all(map(matches, wanted, printed)):
            sys.exit("\n".join([f"$ {command}", *printed, "but the page has:", *wanted]))
    if len(outputs) <= len(steps()):
        sys.exit(f"this command does not end: {steps()[len(outputs) - 1][0]}")
    print(f"{len(steps())} commands print what the page has")


if __name__ == "__main__":
    main()
