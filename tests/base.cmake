wp_unit_tests(wp_base dep_jansson m)
target_link_libraries(test_steady_clock PRIVATE wp_support_clock)

wp_fuzz(charset LINK wp_base)
wp_fuzz(input LINK wp_base)
