# Cartwheel: Amazon's Dynamo behind the Redis protocol.
#
# Folder = namespace = target; the link lines below are the architecture diagram:
#   resp <- server,  storage <- cluster <- server,  and nothing else.
cmake_minimum_required(VERSION 4.4)
project(cartwheel VERSION 0.5.0 LANGUAGES C CXX)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Cartwheel needs GCC 16, and ${CMAKE_CXX_COMPILER} is GCC ${CMAKE_CXX_COMPILER_VERSION}. "
    "Name another with CXX, after `make clean`.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and the scan preprocesses each unit again
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()
# Functions and lines, for backtraces and profiles. All symbols would be a third of the compile time.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1 -DNDEBUG")

option(CARTWHEEL_TESTS "Build the tests (GoogleTest, hiredis)" ON)
option(CARTWHEEL_WERROR "Treat warnings as errors, as all presets do" OFF)
option(CARTWHEEL_FUZZ "Build the libFuzzer targets (clang only)" OFF)
option(CARTWHEEL_MUTATIONS "Compile the faults that the simulator plants; never for a server that is used" OFF)
option(CARTWHEEL_UNITY "Compile the sources of a folder as one, or as a few units" ON)
option(CARTWHEEL_PRECOMPILE "Precompile the headers of the standard library, Boost and GoogleTest" ON)
set(CARTWHEEL_PROFILE "" CACHE STRING "record: count what runs; use: optimise by those counts, and at link time")
set(CARTWHEEL_SANITIZE "" CACHE STRING "Sanitizers, for example address,undefined or thread")

# One cache for all checkouts of a machine: what is compiled does not depend on where the checkout lies.
# Not with a training run, whose counts name functions by the paths that the cache changes.
find_program(CCACHE ccache)
if(CCACHE AND NOT CARTWHEEL_PROFILE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros
    CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 ${CCACHE})
endif()
# It lets warnings pass in what the Makefile builds for users.
list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER ${PROJECT_SOURCE_DIR}/.ci/compile)

include(.ci/units.cmake)

add_compile_options(-Wall -Wextra -Wpedantic $<$<BOOL:${CARTWHEEL_WERROR}>:-Werror> -fno-omit-frame-pointer)
# Nodes on Arm must compute what nodes on x86-64 do. There a char has no sign, and a * b + c is rounded only once.
add_compile_options(-fsigned-char -ffp-contract=off)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CARTWHEEL_UNITY)
  # It takes what is included for a header, and misjudges boost's small vectors.
  add_compile_options(-Wno-subobject-linkage -Wno-stringop-overread)
endif()
include_directories(${PROJECT_SOURCE_DIR})
# The libraries are never installed, so an archive only names its objects. That saves seconds of each small change.
set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcT <TARGET> <LINK_FLAGS> <OBJECTS>")
if(CARTWHEEL_MUTATIONS)
  add_compile_definitions(CARTWHEEL_MUTATIONS)
endif()
if(CARTWHEEL_SANITIZE)
  add_compile_options(-fsanitize=${CARTWHEEL_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${CARTWHEEL_SANITIZE})
endif()
if(CARTWHEEL_PROFILE AND NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  message(FATAL_ERROR "CARTWHEEL_PROFILE needs g++, and the compiler is ${CMAKE_CXX_COMPILER}")
elseif(CARTWHEEL_PROFILE STREQUAL record)
  add_compile_options(-fprofile-generate)
  add_link_options(-fprofile-generate)
elseif(CARTWHEEL_PROFILE STREQUAL use)
  # Threads count without locks, so the counts need correction. What the training does not run is optimised as usual.
  add_compile_options(-fprofile-use -fprofile-correction -fprofile-partial-training -Wno-missing-profile -fno-plt)
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
  # Now the linker compiles. It misjudges small vectors as above, and the reference counts of Boost.JSON.
  add_link_options(-Wno-stringop-overread -Wno-stringop-overflow)
elseif(CARTWHEEL_PROFILE)
  message(FATAL_ERROR "CARTWHEEL_PROFILE is record or use, not ${CARTWHEEL_PROFILE}")
endif()

find_package(PkgConfig REQUIRED)
pkg_check_modules(LIBUV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
pkg_check_modules(SSL REQUIRED IMPORTED_TARGET libssl)
pkg_check_modules(LUAJIT REQUIRED IMPORTED_TARGET luajit)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.86)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(PUGIXML REQUIRED IMPORTED_TARGET pugixml)
pkg_check_modules(HIGHWAY REQUIRED IMPORTED_TARGET libhwy)
pkg_check_modules(UTF8PROC REQUIRED IMPORTED_TARGET libutf8proc)
find_package(spdlog REQUIRED)
find_library(STEMMER_LIBRARY stemmer REQUIRED)
find_library(LMDB_LIBRARY lmdb REQUIRED)
find_library(RE2_LIBRARY re2 REQUIRED)  # on Debian 13, pkg-config takes many seconds to list all of Abseil
find_library(LZF_LIBRARY lzf REQUIRED)
find_library(ROARING_LIBRARY roaring REQUIRED)
# The archive, as the shared library would bring another Lua. Its calls of Lua find LuaJIT's.
find_library(CJSON_LIBRARY liblua5.1-cjson.a REQUIRED)
find_package(Boost 1.81 CONFIG)  # headers only
if(NOT Boost_FOUND)
  message(FATAL_ERROR "Cartwheel needs Boost 1.81 or later. On Debian 12 that is libboost1.81-dev, not libboost-dev.")
endif()

file(GLOB RESP_SOURCES CONFIGURE_DEPENDS resp/*.cc)
file(GLOB STORAGE_SOURCES CONFIGURE_DEPENDS storage/*.cc)
file(GLOB_RECURSE CLUSTER_SOURCES CONFIGURE_DEPENDS cluster/*.cc)
file(GLOB_RECURSE SERVER_SOURCES CONFIGURE_DEPENDS server/*.cc)
# Programs of their own.
list(REMOVE_ITEM SERVER_SOURCES ${PROJECT_SOURCE_DIR}/server/main.cc ${PROJECT_SOURCE_DIR}/server/install/generate.cc)

# The console is a part of the program.
foreach(file page.html page.css page.js chart.js show.js)
  string(REPLACE . _ variable ${file})
  file(READ server/watch/${file} ${variable})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS server/watch/${file})
endforeach()
configure_file(server/watch/page_files.cc.in page_files.cc @ONLY)

add_library(resp STATIC)
cartwheel_sources(resp ${RESP_SOURCES})

add_library(storage STATIC)
cartwheel_sources(storage ${STORAGE_SOURCES})
target_link_libraries(storage PRIVATE ${LMDB_LIBRARY} PkgConfig::XXHASH)
target_compile_definitions(storage PRIVATE XXH_INLINE_ALL)  # most of its inputs are keys

add_library(cluster STATIC)
cartwheel_sources(cluster ${CLUSTER_SOURCES})
cartwheel_precompile(cluster)
target_link_libraries(cluster PUBLIC storage PRIVATE PkgConfig::XXHASH PkgConfig::CRYPTO ${ROARING_LIBRARY})
target_compile_definitions(cluster PRIVATE XXH_INLINE_ALL)  # most of its inputs are a few words
target_include_directories(cluster SYSTEM PUBLIC ${Boost_INCLUDE_DIRS})

add_library(server STATIC ${PROJECT_BINARY_DIR}/page_files.cc)
cartwheel_sources(server ${SERVER_SOURCES})
cartwheel_precompile(server <fmt/format.h>)
target_link_libraries(server PUBLIC cluster resp spdlog::spdlog PkgConfig::LIBUV
  PRIVATE ${LZF_LIBRARY} PkgConfig::XXHASH PkgConfig::SSL PkgConfig::CRYPTO ${CJSON_LIBRARY} PkgConfig::LUAJIT
    PkgConfig::CURL PkgConfig::ZSTD PkgConfig::PUGIXML ${RE2_LIBRARY}
    PkgConfig::HIGHWAY PkgConfig::UTF8PROC ${STEMMER_LIBRARY} ${ROARING_LIBRARY})
# Highway's code for AVX-512 does not compile unoptimized, and the precompiled header fits only one level.
if(CMAKE_BUILD_TYPE STREQUAL Debug)
  set_source_files_properties(server/search/distances.cc PROPERTIES COMPILE_OPTIONS -O1 SKIP_PRECOMPILE_HEADERS ON)
endif()
# Debian's Boost.Beast uses std::aligned_storage, and clang holds that against the source that includes it.
set_source_files_properties(server/watch/http.cc PROPERTIES COMPILE_OPTIONS -Wno-deprecated-declarations)

add_executable(cartwheel-server server/main.cc)
target_link_libraries(cartwheel-server PRIVATE server)
# Allocation is a large share of a small request; sanitizers bring their own allocator.
find_package(mimalloc REQUIRED)
if(NOT CARTWHEEL_SANITIZE)
  target_link_libraries(cartwheel-server PRIVATE mimalloc)
  # Debian's own C++ library is older than the compiler's, and the server must run where only that one is.
  target_link_options(cartwheel-server PRIVATE -static-libstdc++)
endif()

add_subdirectory(server/install)

if(CARTWHEEL_TESTS)
  enable_testing()
  add_subdirectory(tests)
  if(CMAKE_CROSSCOMPILING)
    add_subdirectory(tests/platforms)
  endif()
endif()
