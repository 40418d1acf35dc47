wp_unit_tests(wp_person dep_openssl dep_sqlite)
wp_fuzz(jpeg LINK wp_core)
wp_fuzz(connection LINK wp_client wp_mqtt)
