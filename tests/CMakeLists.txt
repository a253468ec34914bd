find_package(GTest REQUIRED)
include(GoogleTest)

# The tests' own code is not optimised: that halves their compile time (6.8 s to 3.1 s for a file of 350 lines), and
# what they test is. It has line numbers only under sanitizers, since an assertion names its own line.
if(CARTWHEEL_SANITIZE)
  add_compile_options(-O0 -g1)
else()
  add_compile_options(-O0 -g0)
endif()
# Every assertion holds the name of its file. With the checkout's path in it, the compiler cache would serve no other.
add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)

# Starting a program costs more than most unit tests do, so its tests run in a few shards. A test that starts servers has
# a process of its own.
function(cartwheel_register target name)
  if(name STREQUAL process AND NOT CARTWHEEL_SANITIZE)
    gtest_discover_tests(${target} TEST_PREFIX ${name}. PROPERTIES LABELS ${name} DISCOVERY_TIMEOUT 60)
    return()
  endif()
  foreach(shard RANGE 15)
    add_test(NAME ${name}.${shard} COMMAND ${target})
    set_tests_properties(${name}.${shard} PROPERTIES LABELS ${name}
      ENVIRONMENT "GTEST_TOTAL_SHARDS=16;GTEST_SHARD_INDEX=${shard};GTEST_BRIEF=1")
  endforeach()
endfunction()

# What only tests use in the place of something real: disks, stores, and a client's end of the protocol.
file(GLOB DOUBLES CONFIGURE_DEPENDS doubles/*.cc)
add_library(doubles STATIC)
cartwheel_sources(doubles ${DOUBLES})
target_compile_options(doubles PRIVATE -O2)  # every write of the simulator goes through them
target_link_libraries(doubles PUBLIC storage resp PkgConfig::CRYPTO)

# One source alone knows where the checkout lies, so that the compiler cache serves all others in any checkout.
add_library(paths STATIC paths.cc)
target_compile_definitions(paths PRIVATE CARTWHEEL_TESTS_DIR="${CMAKE_CURRENT_SOURCE_DIR}"
  CARTWHEEL_SERVER="$<TARGET_FILE:cartwheel-server>")

# The main function of all test programs, with the precompiled headers that they share.
add_library(test_main STATIC main.cc)
target_link_libraries(test_main PUBLIC GTest::gmock)
target_include_directories(test_main PRIVATE ${PROJECT_SOURCE_DIR})
cartwheel_precompile(test_main <gmock/gmock.h> <gtest/gtest.h>)

function(cartwheel_test_program name)
  add_executable(${name}_tests)
  cartwheel_sources(${name}_tests ${ARGN})
  target_link_libraries(${name}_tests PRIVATE test_main doubles paths)
  cartwheel_precompile_as(${name}_tests test_main)
  cartwheel_register(${name}_tests ${name})
endfunction()

# Half a minute of random worlds; optimised it is a few seconds.
file(GLOB CAUSALITY CONFIGURE_DEPENDS cluster/record/causality_world.cc cluster/record/causality_oracle.cc)
add_library(causality STATIC)
cartwheel_sources(causality ${CAUSALITY})
target_compile_options(causality PRIVATE -O2)
target_link_libraries(causality PUBLIC cluster)

# One test program a folder; every *_test.cc in it mirrors a source file.
function(cartwheel_tests name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${name}/*.cc)
  list(REMOVE_ITEM sources ${CAUSALITY})
  cartwheel_test_program(${name} ${sources})
  target_link_libraries(${name}_tests PRIVATE ${ARGN})
endfunction()

# A checker with a planted fault (canary.h), which it must find: the test passes when the program fails.
function(cartwheel_canary name program filter)
  add_test(NAME canary.${name} COMMAND ${program} --gtest_filter=${filter})
  set_tests_properties(canary.${name} PROPERTIES WILL_FAIL TRUE LABELS canary ENVIRONMENT CARTWHEEL_CANARY=1)
endfunction()

cartwheel_tests(resp resp)
cartwheel_tests(storage storage)
cartwheel_tests(cluster causality cluster)
cartwheel_tests(server server)
cartwheel_tests(property server)

# The simulator: optimised, as it runs thousands of whole clusters, and a library, as the tests of its checkers and the
# program that runs seeds are two.
file(GLOB SIM_SOURCES CONFIGURE_DEPENDS sim/*.cc)
list(FILTER SIM_SOURCES EXCLUDE REGEX "(_test|/main)\\.cc$")
add_library(sim STATIC)
cartwheel_sources(sim ${SIM_SOURCES})
target_compile_options(sim PRIVATE -O2)
target_link_libraries(sim PUBLIC server doubles)
add_executable(simulate sim/main.cc)
# The linker takes the first instance of each template that it meets, which is that of this source.
target_compile_options(simulate PRIVATE -O2)
target_link_libraries(simulate PRIVATE sim)
if(NOT CARTWHEEL_SANITIZE)  # as the server
  target_link_libraries(simulate PRIVATE mimalloc)
endif()
file(GLOB SIM_TESTS CONFIGURE_DEPENDS sim/*_test.cc)
cartwheel_test_program(sim ${SIM_TESTS})
target_link_libraries(sim_tests PRIVATE sim)

# All that start no servers.
add_custom_target(unit_tests DEPENDS resp_tests storage_tests cluster_tests server_tests property_tests sim_tests)

cartwheel_canary(differential storage_tests Differential.EnginesAgreeOnRandomHistories)
cartwheel_canary(power_loss storage_tests All/PowerLoss.*/Always)
cartwheel_canary(write_quorum cluster_tests WriteQuorumProperty.*)
cartwheel_canary(read_quorum cluster_tests ReadQuorumProperty.*)
cartwheel_canary(register cluster_tests RegisterProperty.*)
cartwheel_canary(one_reply server_tests Nodes/OneReply.*)
cartwheel_canary(redis_model property_tests RedisModel.TheServerAnswersAsTheModel)

# Real processes, ports and signals; the only tests that may wait.
find_library(HIREDIS_LIBRARY hiredis REQUIRED)
cartwheel_tests(process server ${HIREDIS_LIBRARY})
# Sanitizers cost time and memory; bounds on either are wider under them.
set(slowdown 1)
if(CARTWHEEL_SANITIZE)
  set(slowdown 10)
endif()
set(process_environment CARTWHEEL_SERVER=$<TARGET_FILE:cartwheel-server> CARTWHEEL_SLOWDOWN=${slowdown})
if(TARGET process_tests)
  target_compile_definitions(process_tests PRIVATE CARTWHEEL_SLOWDOWN=${slowdown})
  target_sources(process_tests PRIVATE sim/lock_history.cc)
  add_dependencies(process_tests cartwheel-server)
endif()

# Debian's own Python, which has its python3-redis.
foreach(suite transfer.Live transfer.Files transfer.Copies rolling.Restarts pipeline.Order
    pipeline.ReadsBetweenWrites dynamo.Page dynamo.RingOfMd5 nothing_lost.Damage nothing_lost.Rename slow.Work slow.Kill
    recovery.Cache recovery.LostDisks stored.Release02 stored.Release03 stored.Release04
    connections.Gone connections.Pipelines results.Commands results.Scripts round_trip.Data round_trip.Files sources.Single sources.Cluster
    sources.WholeCluster sources.Sentinel sources.WithoutReplication sources.Inspections replay.Replay way_back.Alone way_back.Cluster
    io_threads.Moves thread_reads.ThreadReads operating.Copies operating.AddressSpace operating.AsStandalone operating.HotKeys
    operating.Closed operating.Agreement
    regions.Members regions.Clients census.Cases cost.Log local_nodes.Machines backup.Alone backup.Cluster
    backup.Bucket json.Documents search.Indexes)
  string(REPLACE . "_test.py;" arguments ${suite})
  add_test(NAME process.${suite} COMMAND /usr/bin/python3 -B ${arguments}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/process)
  set_tests_properties(process.${suite} PROPERTIES LABELS process TIMEOUT 600 ENVIRONMENT "${process_environment}")
endforeach()
if(CARTWHEEL_SANITIZE)  # which reserves terabytes of addresses
  set_tests_properties(process.operating.AddressSpace PROPERTIES DISABLED TRUE)
endif()

# What depends on sockets, once more with I/O threads.
if(TARGET process_tests)
  foreach(suite Traffic Limit Stop Security)
    add_test(NAME process.io_threads.${suite} COMMAND process_tests --gtest_filter=${suite}.*:-*UnderLoad*)
    list(APPEND threaded_tests process.io_threads.${suite})
  endforeach()
endif()
add_test(NAME process.io_threads.Connections COMMAND /usr/bin/python3 -B connections_test.py
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/process)
set_tests_properties(${threaded_tests} process.io_threads.Connections PROPERTIES LABELS process TIMEOUT 600
  ENVIRONMENT "CARTWHEEL_IO_THREADS=1;${process_environment}")

add_executable(bench_load EXCLUDE_FROM_ALL bench/load.cc)
target_compile_options(bench_load PRIVATE -O2)
target_link_libraries(bench_load PRIVATE ${HIREDIS_LIBRARY})

# hnswlib is the peer, so it gets all that this processor has.
add_executable(bench_vectors EXCLUDE_FROM_ALL bench/vectors.cc)
target_compile_options(bench_vectors PRIVATE -O3 -march=native -ffast-math)
target_include_directories(bench_vectors PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(bench_vectors PRIVATE ${HIREDIS_LIBRARY})

add_executable(bench_repair EXCLUDE_FROM_ALL bench/repair.cc bench/tree_cost.cc)
target_compile_options(bench_repair PRIVATE -O2)
target_link_libraries(bench_repair PRIVATE cluster)
if(NOT CARTWHEEL_SANITIZE)  # as the server
  target_link_libraries(bench_repair PRIVATE mimalloc)
endif()

add_subdirectory(docs)

if(NOT CARTWHEEL_SANITIZE)
  set_target_properties(installable PROPERTIES EXCLUDE_FROM_ALL OFF)
  add_test(NAME install COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/tree ${PROJECT_BINARY_DIR})
  add_test(NAME checklist COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/checklist.sh $<TARGET_FILE:cartwheel-server>)
  add_test(NAME three_machines COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install/three_machines.sh
    $<TARGET_FILE:cartwheel-server> ${PROJECT_BINARY_DIR}/server/install/cartwheel.conf)
  add_test(NAME tutorial COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/docs/tutorial.py
    $<TARGET_FILE:cartwheel-server>)
  set_tests_properties(checklist three_machines tutorial PROPERTIES SKIP_RETURN_CODE 77)
  add_test(NAME coroutines COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/platforms/coroutines.py)
  add_test(NAME sim_worlds COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sim/worlds_test.py)
  add_test(NAME only COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/only.py --self-test)
  add_test(NAME warnings COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/warnings.sh ${CMAKE_CXX_COMPILER})
endif()

if(CARTWHEEL_FUZZ)
  add_subdirectory(fuzz)
endif()
