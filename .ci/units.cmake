# How sources are compiled: in units of a folder, behind precompiled headers.
#
# Most of a source's compile time is that of its headers, so a unit of twenty sources costs little more than one source.
# A new or changed source makes only its own unit compile again. Names in a folder must not clash, also in unnamed
# namespaces. A missing include can go unnoticed until `make headers` parses each source alone.

# A folder is one unit, but for these: the next unit begins with the first source at or behind each name. Add a name when
# a unit takes more than 25 s (build/.ninja_log), since a change of one line waits that long for its test.
set(UNIT_STARTS
  cluster/coordinator/node cluster/coordinator/re cluster/coordinator/s
  cluster/members/membership cluster/members/peer
  cluster/repair/p
  cluster/replica/page_m
  server/blocks/spanning/sp
  server/calls/coordinated server/calls/forwarder server/calls/k server/calls/re
  server/commands/d
  server/features/backup/c server/features/backup/restore server/features/backup/s
  server/features/bu server/features/job server/features/k server/features/op server/features/s
  server/features/search/search server/features/sen
  server/features/tr server/features/transfer/k server/features/transfer/repl
  server/ops/json server/ops/k server/ops/so server/ops/stream
  server/search/i server/search/q server/search/search_r
  server/shell/uv_p
  tests/server/core/j
  tests/server/ops/l
  tests/sim/i tests/sim/n tests/sim/res
  tests/storage/l)
set(SOURCES_ALONE
  server/search/distances.cc  # Highway includes it once for each kind of processor
  server/text/boost_json.cc
  server/watch/http.cc  # Beast is slow to compile
  storage/checksum.cc)  # its macros

# The SLP vectorizer of g++ 12 miscompiles a loop that a coroutine resumes in: a std::vector gets undefined pointers.
# No later version is known to be right. The option stands behind a packager's CXXFLAGS, so it wins.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  add_compile_options(-fno-tree-slp-vectorize)
endif()

# That loop also crashes, even without the vectorizer, if a profile and the linker optimise it. So a file is kept from
# both if its source has a coroutine, and from the precompiled header, which is made for both.
# tests/platforms/coroutines.py finds a coroutine that escapes, such as one in a header.
function(cartwheel_options_of file source)
  file(STRINGS ${source} coroutine REGEX "co_(await|return|yield)" LIMIT_COUNT 1)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND NOT coroutine STREQUAL "")
    set(options -fno-lto)
    if(CARTWHEEL_PROFILE STREQUAL use)
      list(APPEND options -fno-profile-use)
    endif()
    set_source_files_properties(${file} PROPERTIES COMPILE_OPTIONS "${options}" SKIP_PRECOMPILE_HEADERS ON)
  endif()
endfunction()

# Most features are small, so all of them count as one folder.
function(cartwheel_folder_of path out)
  cmake_path(GET path PARENT_PATH folder)
  string(REGEX REPLACE "(server/features)/.*" "\\1" folder ${folder})
  set(${out} ${folder} PARENT_SCOPE)
endfunction()

# Adds sources, given by absolute paths, to a target.
function(cartwheel_sources target)
  set(units)
  foreach(source ${ARGN})
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${source})
    if(NOT CARTWHEEL_UNITY OR path IN_LIST SOURCES_ALONE)
      target_sources(${target} PRIVATE ${source})
      cartwheel_options_of(${source} ${source})
      continue()
    endif()
    cartwheel_folder_of(${path} folder)
    set(unit ${folder}/_)
    foreach(start ${UNIT_STARTS})
      cartwheel_folder_of(${start} folder_of_start)
      if(folder_of_start STREQUAL folder AND start STRLESS_EQUAL path)
        set(unit ${start}_)
      endif()
    endforeach()
    list(APPEND units ${unit})
    cartwheel_options_of(${PROJECT_BINARY_DIR}/units/${unit}${target}.cc ${source})
    # The path is relative, so that the compiler cache serves the unit in any checkout.
    string(APPEND text_of_${unit} "#include \"${path}\"\n")
  endforeach()
  list(REMOVE_DUPLICATES units)
  foreach(unit ${units})
    set(file ${PROJECT_BINARY_DIR}/units/${unit}${target}.cc)
    file(CONFIGURE OUTPUT ${file} CONTENT "${text_of_${unit}}")
    target_sources(${target} PRIVATE ${file})
  endforeach()
endfunction()

# Precompiles the headers of the standard library and of Boost that most units include, and those that are named.
function(cartwheel_precompile target)
  if(NOT CARTWHEEL_PRECOMPILE)
    return()
  endif()
  target_precompile_headers(${target} PRIVATE <algorithm> <array> <bit> <bitset> <charconv> <cmath> <deque> <expected>
    <functional> <list> <map> <memory> <optional> <ranges> <set> <span> <string> <tuple> <variant> <vector>
    <boost/container/flat_map.hpp> <boost/container/small_vector.hpp> <boost/unordered/unordered_flat_map.hpp> ${ARGN})
endfunction()

# Uses the precompiled headers of another target, which has the same compiler options.
function(cartwheel_precompile_as target other)
  if(CARTWHEEL_PRECOMPILE)
    target_precompile_headers(${target} REUSE_FROM ${other})
  endif()
endfunction()

if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")  # for the compiler cache
endif()
