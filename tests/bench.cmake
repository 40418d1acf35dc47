wp_unit_test(test_bench_series SOURCES unit/bench/test_bench_series.c ${PROJECT_SOURCE_DIR}/bench/series.c LINK wp_base)
wp_program(wp-bench-floor SOURCES perf/floor.c LINK wp_base)
