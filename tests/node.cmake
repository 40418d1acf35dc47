wp_unit_tests(wp_support_clock wp_node dep_zmq)
wp_wrap(test_node_resolver getaddrinfo)
wp_wrap(test_node_management getgrnam_r)
target_compile_definitions(test_node_config PRIVATE WP_DOC_CONFIGURATION="${CMAKE_SOURCE_DIR}/docs/reference/configuration.md")

# The generated pages say what the tables say: run the program named here into the file when this fails.
# A third argument names a script that makes the page from the program.
function(wp_page_test file program)
  wp_test(docs_${file} COMMAND sh -c "${ARGN} $<TARGET_FILE:${program}> | diff -u ${CMAKE_SOURCE_DIR}/docs/reference/${file} -")
  add_dependencies(check_node ${program})
endfunction()
wp_page_test(configuration.md wp-config-doc)
wp_page_test(metrics.md wp-metrics-doc)
wp_page_test(policies.md wp-policies-doc)
wp_page_test(errors.md wp-errors-doc)
wp_page_test(wardpostctl.md wardpostctl ${CMAKE_SOURCE_DIR}/tools/doc_commands.py)
wp_page_test(wardpost.md wardpost ${CMAKE_SOURCE_DIR}/tools/doc_commands.py)

wp_fuzz(config LINK wp_node)
