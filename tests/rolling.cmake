# Servers of the next release, as far as it can be told apart: a build that speaks one feature level more. test_rolling.py
# puts them in the place of the present ones, node by node. The sources that name the level are compiled again.
# The day that these servers wait before they raise the level lasts 5 seconds.
function(wp_next_release role)
  set(name wardpost-${role}-next)
  wp_sources_naming(sources "WP_FEATURE_LEVEL_(MAX|FLOOR)|WP_UPGRADE_DAY_S" wp_proto wp_node ${ARGN})
  wp_test_program(${name} SOURCES ${CMAKE_SOURCE_DIR}/${role}/main.c ${sources} LINK ${ARGN} dep_zmq dep_jansson dep_sodium)
  target_compile_definitions(${name} PRIVATE WP_FEATURE_LEVEL_MAX=8u WP_UPGRADE_DAY_S=5ul)
  set_target_properties(${name} PROPERTIES OUTPUT_NAME wardpost-${role} RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/next)
endfunction()
wp_next_release(router wp_router wp_dispatch wp_machine wp_meta wp_cluster)
wp_next_release(gateway wp_gateway_push wp_gateway wp_gateway_web)
