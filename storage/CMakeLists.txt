set(WP_STORAGE_SOURCES store.c behind.c rows.c shard.c directory.c record.c layout.c disk.c file.c segments.c
  rocks/open.c rocks/options.c rocks/check.c rocks/committer.c rocks/log.c rocks/state.c rocks/iter.c
  rocks/watermark.c rocks/keeper.c rocks/facts.c rocks/shard.c rocks/install.c rocks/throttle.c rocks/priority.c
  sim/sim.c sim/log.c sim/state.c sim/map.c sim/frame.c sim/shard.c)
wp_library(wp_storage SOURCES ${WP_STORAGE_SOURCES} PUBLIC wp_base LINK dep_rocksdb)


wp_program(wp-bench-store SOURCES bench_store.c LINK wp_storage wp_base)
set(WP_STORAGE_SOURCES ${WP_STORAGE_SOURCES} PARENT_SCOPE) # tests/storage.cmake builds them again with seeded bugs
