#!/bin/bash
# Checks scripts: shellcheck for the shell, flake8 for Python, and mypy for Python outside of tests/.
#   tests/lint.sh              checks every script but those of tests/older_scripts.txt, a list that only shrinks
#   tests/lint.sh --self-test  plants a fault for each check in a scratch tree, and fails unless it is reported
set -uo pipefail
readonly older=tests/older_scripts.txt

# Prints shell or python for a script, and nothing for another file.
language_of() {
  local first=
  case $1 in
    *.sh) echo shell ;;
    *.py) echo python ;;
    *)
      IFS= read -r -n 200 first < "$1"
      if [[ $first =~ ^#!.*python ]]; then
        echo python
      elif [[ $first =~ ^#!.*[/\ ](ba|da)?sh( |$) || $first == "# shellcheck shell="* ]]; then
        echo shell
      fi
      ;;
  esac
}

check_tree() (
  cd "$1" || exit
  local status=0 file
  breach() { echo "$1: $file"; status=1; }
  while read -r file; do
    [[ -f $file ]] || breach "gone, but still in $older"
  done < "$older"
  while read -r file; do
    [[ -f $file ]] || continue
    case $(language_of "$file") in
      shell) shellcheck --external-sources "$file" || breach shellcheck ;;
      python)
        flake8 --isolated --max-line-length 120 "$file" || breach flake8
        [[ $file == tests/* ]] || mypy --disallow-untyped-defs --disallow-incomplete-defs --ignore-missing-imports \
          --follow-imports silent --no-error-summary --cache-dir build/mypy "$file" || breach mypy
        ;;
    esac
  done < <(git -c core.quotePath=off ls-files -co --exclude-standard | grep -vxFf "$older")
  exit "$status"
)

# what must be reported, - for nothing % file % its text
planted() {
  cat <<'PLANTED'
shellcheck%tests/new.sh%#!/bin/bash\nrm $1
shellcheck%tool%#!/usr/bin/env bash\nrm $1
flake8%tests/new.py%import os
flake8%tests/tool%#!/usr/bin/python3\nimport os
mypy%new.py%NUMBER: int = "text"
mypy%tool%#!/usr/bin/env python3\ndef untyped(value):\n    return value
-%tests/new.py%def untyped(value):\n    return value
-%old.py%import os
PLANTED
}

self_test() {
  local status=0 expected file text found scratch
  scratch=$(mktemp -d)
  git init -q "$scratch"
  mkdir "$scratch/tests"
  echo /build/ > "$scratch/.gitignore"
  echo old.py > "$scratch/$older"
  while IFS=% read -r expected file text; do
    touch "$scratch/old.py"
    printf '%b\n' "$text" > "$scratch/$file"
    if found=$(check_tree "$scratch" < /dev/null); then found="-: $file"; fi
    grep -qxFe "$expected: $file" <<< "$found" || { echo "lint: expected $expected of $file, got: $found"; status=1; }
    rm -f "$scratch/$file" "$scratch/old.py"
  done < <(planted)
  ! check_tree "$scratch" > /dev/null || { echo "lint: a listed script that is gone is not reported"; status=1; }
  rm -rf "$scratch"
  ((status != 0)) || echo "lint: every check fires"
  return "$status"
}

if [[ ${1:-} == --self-test ]]; then
  self_test
else
  check_tree "$(dirname "$0")/.." && echo "lint: the scripts are clean"
fi
