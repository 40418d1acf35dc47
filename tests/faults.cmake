# A router that acknowledges before the sync (a seeded bug): test_powercut.py must find it.
wp_test_program(wardpost-router-bug1 SOURCES support/bug.c $<TARGET_OBJECTS:wardpost-router> $<TARGET_OBJECTS:wp_storage_bugs>
  LINK wp_router dep_sodium)
target_compile_options(wardpost-router-bug1 PRIVATE -UWP_BUG -DWP_BUG=WP_BUG_COMPLETION_BEFORE_SYNC)
# A router that loads another state than it stored (a seeded bug): the others must warn of it in test_divergence.py.
wp_test_program(wardpost-router-diverging SOURCES support/bug.c $<TARGET_OBJECTS:wardpost-router> $<TARGET_OBJECTS:wp_machine_bugs>
  LINK wp_router dep_sodium)
