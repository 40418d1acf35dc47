wp_unit_tests(wp_base m)

wp_fuzz(charset LINK wp_base)
wp_fuzz(input LINK wp_base)
