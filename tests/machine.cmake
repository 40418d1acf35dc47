# The replicated state machine of a shard.
set(machine_fixture unit/router/machine_fixture.c)
foreach(name core submit holding fanout limits devices audit share)
  wp_unit_test(test_machine_${name} SOURCES unit/router/test_machine_${name}.c ${machine_fixture} LINK wp_machine wp_storage wp_proto)
endforeach()
wp_unit_test(test_machine_bodies SOURCES unit/router/test_machine_bodies.c LINK wp_machine wp_storage wp_proto)
wp_unit_test(test_catch_up SOURCES unit/router/test_catch_up.c ${machine_fixture} LINK wp_router)
wp_unit_test(test_machine_seen SOURCES unit/router/test_machine_seen.c LINK wp_machine wp_storage wp_proto)
wp_unit_test(test_machine_load SOURCES unit/router/test_machine_load.c ${machine_fixture} support/storage_rocks_help.c
  LINK wp_machine wp_storage wp_proto)

# The model test runs on a machine whose seeded bugs (router/README.md) are chosen at run time.
get_target_property(machine_sources wp_machine SOURCES)
wp_library(wp_machine_tiny SOURCES ${machine_sources} PUBLIC wp_base wp_proto LINK dep_sodium wp_storage)
target_compile_definitions(wp_machine_tiny PUBLIC WP_RECEIPTS_MAX=12 WP_ONE_TIME_KEYS_MAX=6)
target_compile_options(wp_machine_tiny PRIVATE -UWP_BUG -DWP_BUG=wp_machine_bug
  -include ${CMAKE_CURRENT_SOURCE_DIR}/unit/router/machine_bug.h)
set(machine_run unit/router/machine_run.c unit/router/machine_play.c unit/router/machine_check.c unit/router/machine_model.c ${machine_fixture})
wp_unit_test(test_machine_model SOURCES unit/router/test_machine_model.c ${machine_run} LINK wp_machine_tiny wp_storage wp_proto)
wp_fuzz(fuzz_machine CORPUS tests/fuzz/corpus/machine SOURCES fuzz/fuzz_machine.c ${machine_run}
  LINK wp_machine_tiny wp_storage wp_proto dep_cmocka)
target_compile_definitions(fuzz_machine PRIVATE MODEL_MESSAGES=20000u)

# Test the tester: every seeded bug must be found.
foreach(bug 30 31 32 33 34 35 36 37 38 39 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55)
  add_test(NAME test_machine_bug_${bug} COMMAND test_machine_model WORKING_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  set_tests_properties(test_machine_bug_${bug} PROPERTIES LABELS "unit;bug" TIMEOUT 120 WILL_FAIL TRUE
    ENVIRONMENT "WP_MACHINE_BUG=${bug}")
endforeach()
