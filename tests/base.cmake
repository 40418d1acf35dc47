wp_unit_tests(wp_base m)

wp_fuzz(charset LINK wp_base)
