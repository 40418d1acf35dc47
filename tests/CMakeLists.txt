# Each folder of unit/ is an area with a file AREA.cmake; sim.cmake also has the simulator.
# What that file defines is built by the target check_AREA, and its tests carry the label AREA (make check AREA=...).
include(${CMAKE_SOURCE_DIR}/tools/cmake/testing.cmake)

wp_test_library(wp_support_test SOURCES support/test.c LINK dep_cmocka)
wp_test_library(wp_support_secure SOURCES support/secure_*.c LINK wp_secure dep_sodium dep_cmocka)
wp_test_library(wp_support_page SOURCES support/page_home.c LINK wp_proto)
wp_test_library(wp_support_storage SOURCES support/storage_*.c LINK wp_storage dep_cmocka)
wp_test_library(wp_sim_store SOURCES support/sim_store/*.c LINK wp_storage)
wp_test_library(wp_support_clock SOURCES support/steady_clock.c LINK Threads::Threads ${CMAKE_DL_LIBS})
wp_preload_library(wp_recorder crash/recorder.c)
wp_test_library(wp_crash SOURCES crash/life.c crash/disk.c crash/image.c LINK wp_support_storage)
add_dependencies(wp_crash wp_recorder)
foreach(library IN ITEMS wp_proto wp_secure wp_storage wp_sim_store wp_cluster wp_meta wp_machine wp_dispatch wp_router wp_gateway)
  wp_bugs_library(${library})
endforeach()

file(GLOB areas CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/unit unit/*)
foreach(area IN LISTS areas)
  wp_area(${area})
endforeach()
wp_bug_tests_check()
# Each takes several seconds. CI runs them in the release build, and `make test` does not.
set_property(TEST test_agent_kill test_agent_links test_agent_run test_agent_sequence test_agent_team test_agent_threads
  test_machine_allocations test_machine_digest test_machine_replay test_machine_rota test_page_explore test_router_vault_crash
  test_sim_clocks test_sim_groups test_sim_history test_sim_narrow test_sim_phones test_sim_recall test_sim_recovery
  test_sim_repeats test_sim_rings test_sim_roles APPEND PROPERTY LABELS slow)
# These wait longest for the product's timers, so ctest starts them first and runs the others meanwhile.
set_property(TEST test_router_reactor test_client_device test_agent_run test_router_peer test_router_devices test_storage_crash PROPERTY COST 100)

# Programs for the end-to-end tests.
include(faults.cmake)
include(rolling.cmake)
if(WP_TSAN)
  target_sources(wp_node PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/support/tsan.c)
  target_link_options(wp_node INTERFACE -Wl,--wrap=zmq_msg_init_data,--wrap=pthread_clockjoin_np)
  # The linker also wraps CZMQ's reference, in programs that would not otherwise pull in the wrapper.
  target_link_options(wp_node INTERFACE -Wl,--undefined=__wrap_zmq_msg_init_data)
endif()
