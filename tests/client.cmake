wp_unit_test(test_client_connection SOURCES unit/client/test_client_connection.c
  LINK wp_client wp_mqtt wp_proto)
wp_unit_test(test_client_seen SOURCES unit/client/test_client_seen.c LINK wp_client wp_proto)
wp_fuzz(fuzz_connection CORPUS tests/fuzz/corpus/connection SOURCES fuzz/fuzz_connection.c LINK wp_client wp_mqtt wp_proto)
wp_unit_test(test_client_retry SOURCES unit/client/test_client_retry.c LINK wp_client wp_mqtt wp_proto)
wp_unit_test(test_client_device SOURCES unit/client/test_client_device.c unit/client/client_gateway.c
  LINK wp_client wp_mqtt wp_proto dep_openssl dep_uv)
