wp_unit_test(test_check_history SOURCES unit/bench/test_check_history.c LINK wp_check)
wp_unit_test(test_check_rules SOURCES unit/bench/test_check_rules.c LINK wp_check)
