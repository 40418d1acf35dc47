wp_unit_tests(wp_base m)
