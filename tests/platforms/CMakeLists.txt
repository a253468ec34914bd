# The tests of cluster/record alone, for the script arm64. They take the options of all tests, as they share their
# precompiled headers.
get_directory_property(options DIRECTORY .. COMPILE_OPTIONS)
set_directory_properties(PROPERTIES COMPILE_OPTIONS "${options}")

set(folder ${PROJECT_SOURCE_DIR}/tests/cluster)
file(GLOB sources CONFIGURE_DEPENDS ${folder}/record/*_test.cc)
add_executable(record_tests)
cartwheel_sources(record_tests ${sources} ${folder}/allocation_counter.cc ${folder}/random_containers.cc)
target_link_libraries(record_tests PRIVATE test_main doubles paths causality)
cartwheel_precompile_as(record_tests test_main)
