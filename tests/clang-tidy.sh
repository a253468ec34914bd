#!/bin/bash
# clang-tidy over the sources that users run. A file's verdict is kept by a hash of everything it includes, so
# that only what changed is looked at again. With SINCE, a commit, only files that changed since then are looked at.
#
# Most of a run's time is its headers', so the sources of a folder are looked at as one.
#   tests/clang-tidy.sh JOBS [SINCE]
#   tests/clang-tidy.sh --self-test      whether a planted fault is found in the midst of others
set -euo pipefail
cd "$(dirname "$0")/.."
export root=$PWD
read -ra libraries <<< "$(pkg-config --cflags libuv spdlog luajit)"
export flags="-std=c++23 -I$PWD ${libraries[*]}"

# Looks at the sources named in a file.
tidy() {
  local compile
  read -ra compile <<< "$flags"
  sed -E "s#^([^/].*)#$root/\1#; s#.*#\#include \"&\"#" "$1" > "$1.cc"
  clang-tidy-22 --quiet --config-file="$root/.clang-tidy" --checks=-bugprone-suspicious-include \
    --header-filter='.*/(resp|storage|cluster|server)/.*\.(h|cc)$' "$1.cc" -- "${compile[@]}" 2> /dev/null  # there it counts what it does not show
}

key_of() {
  local compile
  read -ra compile <<< "$flags"
  { cat .clang-tidy "$1"; clang++-22 "${compile[@]}" -MM "$1" | tr -d '\\\n' | cut -d: -f2 | xargs cat; } |
    sha256sum | cut -c1-40
}

check_batch() {
  local batch=$1
  tidy "$batch" || { echo "clang-tidy: in $(tr '\n' ' ' < "$batch")"; return 1; }
  xargs -d '\n' touch < "$batch.verdicts"
}
export -f tidy check_batch

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

if [[ $1 = --self-test ]]; then
  mkdir "$scratch/server"
  cat > "$scratch/server/planted.cc" << 'PLANTED'
#include <string>
#include <utility>
size_t Planted(std::string text) {
  const std::string other = std::move(text);
  return text.size() + other.size();
}
PLANTED
  git ls-files 'resp/*.cc' > "$scratch/batch"
  echo "$scratch/server/planted.cc" >> "$scratch/batch"
  if tidy "$scratch/batch" > "$scratch/told" || ! grep -q 'planted.cc:5:.*bugprone-use-after-move' "$scratch/told"; then
    echo "clang-tidy: the planted fault is not found"
    exit 1
  fi
  exit
fi

jobs=$1
since=${2:-}
cache=${XDG_CACHE_HOME:-${HOME:-build}/.cache}/cartwheel/clang-tidy-passed  # for all checkouts, as the compiler's
mkdir -p "$cache"

# What has changed since then: not a file that has only moved, or includes files that have.
changed() {
  local added deleted file
  git diff -M -z --numstat -I'^#include ' "$since" -- resp storage cluster server |
    while IFS=$'\t' read -r -d '' added deleted file; do
      [[ -n $file ]] || { read -r -d '' _ && read -r -d '' file; }
      ((added + deleted == 0)) || echo "$file"
    done
}

# A header is looked at with its own source, or else with the first source that includes it.
source_of() {
  local own=${1%.*}.cc
  [[ $1 == *.cc || $1 == *.h ]] && [[ -e $1 ]] || return 0
  if [[ -e $own ]]; then echo "$own"; return; fi
  local includer
  includer=$(git grep -lF "#include \"$1\"" -- 'resp/*.cc' 'storage/*.cc' 'cluster/*.cc' 'server/*.cc' ||
    git grep -lF "#include \"$1\"" -- resp storage cluster server || true)
  source_of "${includer%%$'\n'*}"
}

# The sources that are to be looked at.
candidates() {
  if [[ -z $since ]]; then git ls-files 'resp/*.cc' 'storage/*.cc' 'cluster/*.cc' 'server/*.cc'
  else
    changed | while read -r file; do source_of "$file"; done | sort -u
  fi
}

# Files of one folder include the same, and their names do not clash.
looked_at=0
while read -r file; do
  verdict=$cache/$(key_of "$file")
  [[ ! -e $verdict ]] || continue
  batch=$scratch/$(dirname "$file" | tr / -).batch
  echo "$file" >> "$batch"
  echo "$verdict" >> "$batch.verdicts"
  looked_at=$((looked_at + 1))
done < <(candidates)
find "$scratch" -name '*.batch' | sort | xargs -r -P "$jobs" -I{} bash -c 'check_batch "$@"' _ {}
echo "clang-tidy: nothing found in $looked_at files"
