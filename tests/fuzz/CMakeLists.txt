# libFuzzer targets: every fuzz_NAME.cc here, with seeds in corpus/NAME/. run.sh runs them.
#
# The asan preset builds them. The harness of each has a planted fault (tests/canary.h) that it must find.
if(NOT CMAKE_CXX_COMPILER_ID MATCHES Clang)
  message(FATAL_ERROR "CARTWHEEL_FUZZ needs clang: libFuzzer is part of it")
endif()
if(NOT CARTWHEEL_SANITIZE)
  message(FATAL_ERROR "CARTWHEEL_FUZZ needs CARTWHEEL_SANITIZE=address,undefined: "
                      "without sanitizers a fuzzer sees only crashes")
endif()

# The fuzzer steers by the coverage of our code, so all of it is instrumented.
foreach(library resp storage cluster server)
  target_compile_options(${library} PRIVATE -fsanitize=fuzzer-no-link)
endforeach()

add_custom_target(fuzzers)

add_executable(message_seeds message_seeds.cc ../cluster/sample_messages.cc ../cluster/random_containers.cc)
target_link_libraries(message_seeds PRIVATE cluster)
add_dependencies(fuzzers message_seeds)

file(GLOB sources CONFIGURE_DEPENDS fuzz_*.cc)
foreach(source ${sources})
  cmake_path(GET source STEM name)
  add_executable(${name} ${source})
  target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  target_link_libraries(${name} PRIVATE server doubles)
  add_dependencies(fuzzers ${name})
endforeach()
foreach(name fuzz_payload fuzz_search_query fuzz_search_options)
  target_link_libraries(${name} PRIVATE GTest::gtest)  # for ServerTester
endforeach()
