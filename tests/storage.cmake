wp_unit_test(test_storage_rocks
  SOURCES unit/storage/test_storage_rocks.c support/storage_rocks_help.c support/storage_suite.c
  LINK wp_storage wp_base)
wp_unit_test(test_storage_record SOURCES unit/storage/test_storage_record.c LINK wp_storage wp_base)
wp_unit_test(test_storage_segments
  SOURCES unit/storage/test_storage_segments.c support/storage_rocks_help.c support/storage_suite.c
  LINK wp_storage wp_base)
wp_unit_test(test_storage_damage
  SOURCES unit/storage/test_storage_damage.c support/storage_rocks_help.c support/storage_suite.c
  LINK wp_storage wp_base dep_rocksdb)
wp_unit_test(test_storage_disk
  SOURCES unit/storage/test_storage_disk.c support/storage_rocks_help.c support/storage_suite.c
  LINK wp_storage wp_base dep_rocksdb)
wp_unit_test(test_storage_fails
  SOURCES unit/storage/test_storage_fails.c support/storage_rocks_help.c support/storage_suite.c
  LINK wp_storage wp_base dep_rocksdb)
foreach(call pwrite pread __pread_chk fdatasync fsync mkdir opendir rename renameat rocksdb_write rocksdb_flush
    rocksdb_ingest_external_file rocksdb_iter_get_error rocksdb_sstfilewriter_open rocksdb_sstfilewriter_put
    rocksdb_sstfilewriter_finish rocksdb_open rocksdb_get_pinned)
  target_link_options(test_storage_fails PRIVATE -Wl,--wrap=${call})
endforeach()
wp_unit_test(test_storage_commit
  SOURCES unit/storage/test_storage_commit.c support/storage_rocks_help.c support/storage_suite.c
  LINK wp_storage wp_base dep_rocksdb)
target_link_options(test_storage_commit PRIVATE -Wl,--wrap=wp_clock_mono_us)
set(WP_STORAGE_SHARD_TEST unit/storage/test_storage_shard.c support/storage_rocks_help.c support/storage_suite.c)
set(WP_STORAGE_SHARD_WRAPS
  -Wl,--wrap=rocksdb_write,--wrap=rocksdb_flush,--wrap=rocksdb_ingest_external_file,--wrap=wp_segments_append,--wrap=wp_segments_begin)
wp_unit_test(test_storage_shard SOURCES ${WP_STORAGE_SHARD_TEST} LINK wp_storage wp_base dep_rocksdb)
target_link_options(test_storage_shard PRIVATE ${WP_STORAGE_SHARD_WRAPS})
wp_unit_test(test_storage_sim SOURCES unit/storage/test_storage_sim.c support/storage_suite.c LINK wp_storage wp_base)

# Seeded bugs (storage/README.md): the same tests against a storage library that has one, and they must fail.
function(wp_storage_bug number test filter)
  if(NOT TARGET wp_storage_bug${number})
    get_target_property(sources wp_storage SOURCES)
    add_library(wp_storage_bug${number} STATIC ${sources})
    target_compile_options(wp_storage_bug${number} PRIVATE -UWP_BUG -DWP_BUG=${number})
    target_link_libraries(wp_storage_bug${number} PUBLIC wp_flags wp_base PRIVATE dep_rocksdb)
  endif()
  set(name ${test}_bug${number})
  wp_unit_test(${name} SOURCES ${ARGN} LINK wp_storage_bug${number} wp_base dep_rocksdb)
  set_tests_properties(${name} PROPERTIES LABELS "unit;bug" WILL_FAIL TRUE ENVIRONMENT "WP_TEST_FILTER=${filter}")
endfunction()
wp_storage_bug(2 test_storage_disk failed_write_is_never_acknowledged
  unit/storage/test_storage_disk.c support/storage_rocks_help.c support/storage_suite.c)
wp_storage_bug(3 test_storage_damage record_under_a_wrong_key_is_never_served
  unit/storage/test_storage_damage.c support/storage_rocks_help.c support/storage_suite.c)
wp_storage_bug(5 test_storage_shard *crash_at_every_step ${WP_STORAGE_SHARD_TEST})
target_link_options(test_storage_shard_bug5 PRIVATE ${WP_STORAGE_SHARD_WRAPS})
wp_storage_bug(1 test_storage_sim crash_keeps_what_was_acknowledged_and_may_tear_the_rest
  unit/storage/test_storage_sim.c support/storage_suite.c)
wp_storage_bug(2 test_storage_sim failed_sync_acknowledges_nothing
  unit/storage/test_storage_sim.c support/storage_suite.c)
wp_storage_bug(3 test_storage_sim flipped_bits_are_never_served
  unit/storage/test_storage_sim.c support/storage_suite.c)

# The power-cut shim. Without sanitizers, whatever the preset: it is loaded before anything else.
add_library(wp_powercut MODULE shim/powercut.c shim/image.c)
target_compile_definitions(wp_powercut PRIVATE _GNU_SOURCE)
target_compile_options(wp_powercut PRIVATE -O2 -g -U_FORTIFY_SOURCE -Wall -Wextra -Werror)
target_link_libraries(wp_powercut PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
set_target_properties(wp_powercut PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# Its self-test and the store under it; once more with a store that acknowledges before it syncs, and one that ignores
# failed syncs: both must be found.
function(wp_powercut_child name storage)
  add_executable(${name} shim/powercut_child.c)
  target_link_libraries(${name} PRIVATE wp_flags ${storage} wp_base)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endfunction()
function(wp_powercut_test name child filter will_fail)
  set(labels unit)
  if(will_fail)
    list(APPEND labels bug)
  endif()
  add_test(NAME ${name} COMMAND test_storage_powercut WORKING_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT 120 WILL_FAIL ${will_fail} ENVIRONMENT
    "WP_POWERCUT_CHILD=${child};WP_TEST_FILTER=${filter};ASAN_OPTIONS=verify_asan_link_order=0")
endfunction()
wp_powercut_child(powercut_child wp_storage)
wp_powercut_child(powercut_child_bug1 wp_storage_bug1)
wp_powercut_child(powercut_child_bug2 wp_storage_bug2)
add_executable(test_storage_powercut unit/storage/test_storage_powercut.c support/storage_rocks_help.c
  support/storage_suite.c)
target_link_libraries(test_storage_powercut PRIVATE wp_flags wp_storage wp_base dep_cmocka)
set_target_properties(test_storage_powercut PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_dependencies(test_storage_powercut wp_powercut powercut_child powercut_child_bug1 powercut_child_bug2)
wp_powercut_test(test_storage_powercut powercut_child "*" FALSE)
wp_powercut_test(test_storage_powercut_bug1 powercut_child_bug1 acknowledged_entries_survive_every_cut TRUE)
wp_powercut_test(test_storage_powercut_bug2 powercut_child_bug2 failed_syncs_are_never_acknowledged TRUE)

# Crash images (tests/crash/README.md): every moment at which the power could fail. The program that is recorded, once more
# with stores that make a mistake, which must be found.
add_library(wp_recorder MODULE crash/recorder.c)
target_include_directories(wp_recorder PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_definitions(wp_recorder PRIVATE _GNU_SOURCE)
target_compile_options(wp_recorder PRIVATE -O2 -g -U_FORTIFY_SOURCE -Wall -Wextra -Werror)
set_target_properties(wp_recorder PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
function(wp_crash_run name storage)
  add_executable(${name} crash/run.c crash/plan.c crash/examine.c)
  target_link_libraries(${name} PRIVATE wp_flags ${storage} wp_base dep_rocksdb dep_xxhash)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endfunction()
wp_crash_run(crash_run wp_storage)
wp_crash_run(crash_run_bug1 wp_storage_bug1)
wp_crash_run(crash_run_bug5 wp_storage_bug5)
add_executable(crash_images crash/main.c crash/life.c crash/disk.c crash/image.c crash/plan.c crash/examine.c support/storage_rocks_help.c)
target_link_libraries(crash_images PRIVATE wp_flags wp_storage wp_base dep_xxhash dep_cmocka)
set_target_properties(crash_images PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_dependencies(crash_images wp_recorder crash_run crash_run_bug1 crash_run_bug5)
add_test(NAME test_storage_crash COMMAND crash_images WORKING_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
set_tests_properties(test_storage_crash PROPERTIES LABELS unit TIMEOUT 900 ENVIRONMENT "ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0")
foreach(bug 1 5)
  add_test(NAME test_storage_crash_bug${bug} COMMAND crash_images 500 WORKING_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  set_tests_properties(test_storage_crash_bug${bug} PROPERTIES LABELS "unit;bug" TIMEOUT 300 WILL_FAIL TRUE
    ENVIRONMENT "WP_CRASH_RUN=./crash_run_bug${bug};ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0")
endforeach()
