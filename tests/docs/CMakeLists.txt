# The generator of the pages that come from the server's tables. Each page is a test as well: it
# fails when the page is older than its table.
add_executable(generate_docs generate_docs.cc)
target_link_libraries(generate_docs PRIVATE server)

function(cartwheel_page name)
  set(page ${PROJECT_SOURCE_DIR}/docs/${name}.md)
  add_test(NAME docs.${name} COMMAND sh -c "$<TARGET_FILE:generate_docs> ${name} | diff -u ${page} -")
  set_tests_properties(docs.${name} PROPERTIES LABELS docs)
endfunction()

cartwheel_page(commands)
cartwheel_page(configuration)

add_test(NAME docs.links COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/links.py ${PROJECT_SOURCE_DIR})
set_tests_properties(docs.links PROPERTIES LABELS docs)
