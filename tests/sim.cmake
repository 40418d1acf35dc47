# The simulator (tests/sim/README.md): the cores of every program once more, with seeded bugs that are chosen at run time,
# on a simulated machine. tests/sim defines what the cores ask of libuv, of ZeroMQ sockets, of clocks and of randomness.
set(sim_cores base/*.c storage/*.c storage/sim/*.c cluster/*/*.c router/state/*.c router/state/*/*.c router/delivery/*.c
  router/reactor/*.c router/reactor/*/*.c router/admin/roster_change.c router/memory.c gateway/mqtt/*.c gateway/upstream/*.c
  gateway/relay/*.c node/pace.c node/fabric/link*.c client/mqtt/connection*.c)
foreach(name fabric lane hello connect listen)
  list(APPEND sim_cores node/fabric/${name}.c)
endforeach()
list(TRANSFORM sim_cores PREPEND ${CMAKE_SOURCE_DIR}/)
wp_sources(sim_cores ${sim_cores})
list(FILTER sim_cores EXCLUDE REGEX "/(storage/directory|base/clock|base/log)\\.c$")
add_library(wp_sim_cores OBJECT ${sim_cores})
target_link_libraries(wp_sim_cores PUBLIC wp_flags wp_schema dep_uv dep_raft dep_sodium dep_zmq dep_xxhash dep_jansson)
target_compile_options(wp_sim_cores PRIVATE -UWP_BUG -DWP_BUG=wp_sim_bug -include ${CMAKE_CURRENT_SOURCE_DIR}/sim/bug.h)

file(GLOB sim_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim/*.c)
execute_process(COMMAND git rev-parse --short HEAD WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE sim_commit
  OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
execute_process(COMMAND git rev-parse --git-path logs/HEAD WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE sim_commits
  OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
get_filename_component(sim_commits "${sim_commits}" ABSOLUTE BASE_DIR ${CMAKE_SOURCE_DIR})
if(EXISTS "${sim_commits}" AND NOT IS_DIRECTORY "${sim_commits}") # a breach names the commit of the build: look again after each
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${sim_commits}")
endif()
set_source_files_properties(sim/main.c PROPERTIES COMPILE_DEFINITIONS WP_SIM_COMMIT="${sim_commit}")
add_executable(wardpost-sim ${sim_sources} $<TARGET_OBJECTS:wp_sim_cores>)
target_link_libraries(wardpost-sim PRIVATE wp_flags wp_proto wp_mqtt wp_secure dep_xxhash dep_uv dep_raft dep_sodium dep_zmq)
target_link_options(wardpost-sim PRIVATE -Wl,--wrap=wp_log_submit -Wl,--wrap=wp_state_commit -Wl,--wrap=wp_shard_apply
  -Wl,--wrap=wp_meta_group_apply -Wl,--wrap=wp_store_shard_wipe -Wl,--wrap=wp_state_install_commit
  -Wl,--wrap=wp_group_lease_ms -Wl,--wrap=wp_lease_held -Wl,--wrap=wp_leases_granted
  -Wl,--wrap=wp_shard_send -Wl,--wrap=wp_replica_start -Wl,--wrap=wp_replica_finish)
set_target_properties(wardpost-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# Each commit: a hundred seeds, fewer under sanitizers.
set(sim_seeds 100)
if(WP_ASAN)
  set(sim_seeds 25)
elseif(WP_COVERAGE)
  set(sim_seeds 15) # not optimized
endif()
add_test(NAME test_sim COMMAND wardpost-sim --seed 1 --count ${sim_seeds} WORKING_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
set_tests_properties(test_sim PROPERTIES LABELS unit TIMEOUT 600) # seconds; minutes on a machine that has much else to do
# Test the tester: what the simulator finds within a few seeds it must go on finding. It stops at the first.
foreach(bug 10 11 13 16 17 22 30 33 36 37 40 42 43 45 46)
  add_test(NAME test_sim_bug_${bug} COMMAND wardpost-sim --seed 1 --count 40 WORKING_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  set_tests_properties(test_sim_bug_${bug} PROPERTIES LABELS "unit;bug" TIMEOUT 120 WILL_FAIL TRUE ENVIRONMENT "WP_BUG=${bug}")
endforeach()
