wp_unit_tests(wp_support_storage wp_sim_store dep_rocksdb)
wp_wrap(test_storage_fails pwrite pread __pread_chk fdatasync fsync mkdir opendir rename renameat rocksdb_write rocksdb_flush
  rocksdb_ingest_external_file rocksdb_iter_get_error rocksdb_sstfilewriter_open rocksdb_sstfilewriter_put
  rocksdb_sstfilewriter_finish rocksdb_open rocksdb_get_pinned)
wp_wrap(test_storage_commit wp_clock_mono_us)
wp_wrap(test_storage_shard rocksdb_write rocksdb_flush rocksdb_ingest_external_file wp_segments_append wp_segments_begin)

# Seeded bugs: one case of a test must fail with each.
foreach(test IN ITEMS disk damage shard sim)
  wp_with_bugs(test_storage_${test} wp_storage wp_sim_store)
endforeach()
function(wp_storage_bug bug test case)
  wp_bug_test(${test}_bug_${bug} ${bug} COMMAND ${test}_bugs ENV WP_TEST_FILTER=${case})
endfunction()
wp_storage_bug(SYNC_ERROR_IGNORED test_storage_disk failed_write_is_never_acknowledged)
wp_storage_bug(CHECKSUM_IGNORED test_storage_damage record_under_a_wrong_key_is_never_served)
wp_storage_bug(INSTALL_WITHOUT_MARKER test_storage_shard *crash_at_every_step)
wp_storage_bug(COMPLETION_BEFORE_SYNC test_storage_sim crash_keeps_what_was_acknowledged_and_may_tear_the_rest)
wp_storage_bug(SYNC_ERROR_IGNORED test_storage_sim failed_sync_acknowledges_nothing)
wp_storage_bug(CHECKSUM_IGNORED test_storage_sim flipped_bits_are_never_served)

# The store under the power-cut shim (shim/README.md); once more with a store that acknowledges before it syncs, and one that
# ignores failed syncs: both must be found.
wp_preload_library(wp_powercut shim/powercut.c shim/image.c)
wp_test_program(powercut_child SOURCES shim/powercut_child.c LINK wp_storage)
wp_with_bugs(powercut_child wp_storage)
add_dependencies(test_storage_powercut wp_powercut powercut_child)
set_tests_properties(test_storage_powercut PROPERTIES
  ENVIRONMENT "WP_POWERCUT_CHILD=powercut_child;ASAN_OPTIONS=verify_asan_link_order=0")
wp_bug_test(test_storage_powercut_bug_COMPLETION_BEFORE_SYNC COMPLETION_BEFORE_SYNC COMMAND test_storage_powercut
  ENV WP_POWERCUT_CHILD=powercut_child_bugs WP_TEST_FILTER=acknowledged_entries_survive_every_cut)
wp_bug_test(test_storage_powercut_bug_SYNC_ERROR_IGNORED SYNC_ERROR_IGNORED COMMAND test_storage_powercut
  ENV WP_POWERCUT_CHILD=powercut_child_bugs WP_TEST_FILTER=failed_syncs_are_never_acknowledged)

# Crash images (crash/README.md): every moment at which the power could fail. The recorded program runs once more with stores
# that make a mistake, which must be found.
wp_test_library(wp_crash_plan SOURCES crash/plan.c crash/examine.c LINK wp_storage dep_rocksdb)
wp_test_program(crash_run SOURCES crash/run.c LINK wp_crash_plan)
wp_with_bugs(crash_run wp_storage)
wp_test_program(crash_images SOURCES crash/main.c LINK wp_crash wp_crash_plan)
add_dependencies(crash_images crash_run)
wp_test(test_storage_crash COMMAND crash_images TIMEOUT 900 ENV ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0)
foreach(bug COMPLETION_BEFORE_SYNC INSTALL_WITHOUT_MARKER)
  wp_bug_test(test_storage_crash_bug_${bug} ${bug} COMMAND crash_images 500 ENV WP_CRASH_RUN=./crash_run_bugs)
endforeach()
