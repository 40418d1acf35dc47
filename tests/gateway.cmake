# gateway/: the machines on their own, and a whole gateway with a fake router behind it.
set(gateway_rig unit/gateway/gateway_rig.c unit/gateway/gateway_certificate.c)
foreach(part IN ITEMS edge flow cluster many)
  wp_unit_test(test_gateway_${part} SOURCES unit/gateway/test_gateway_${part}.c ${gateway_rig}
    LINK wp_gateway wp_node dep_openssl dep_sodium)
endforeach()
wp_unit_test(test_gateway_person SOURCES unit/gateway/test_gateway_person.c support/secure_fixture.c ${gateway_rig}
  LINK wp_gateway wp_node wp_secure dep_openssl dep_sodium)
wp_unit_test(test_gateway_writers SOURCES unit/gateway/test_gateway_writers.c LINK wp_gateway)
target_link_options(test_gateway_cluster PRIVATE -Wl,--wrap=wp_clock_boot_ms)
target_link_options(test_gateway_many PRIVATE -Wl,--wrap=send)
foreach(part IN ITEMS parts session device rules submits calm copies asks places lease time)
  wp_unit_test(test_gateway_${part} SOURCES unit/gateway/test_gateway_${part}.c LINK wp_gateway)
endforeach()
# Test the tester: bug 40 of gateway/lease.c must be found.
add_executable(test_gateway_lease_bug unit/gateway/test_gateway_lease.c ${CMAKE_SOURCE_DIR}/gateway/upstream/lease.c)
target_compile_options(test_gateway_lease_bug PRIVATE -UWP_BUG -DWP_BUG=40)
target_link_libraries(test_gateway_lease_bug PRIVATE wp_flags wp_base dep_cmocka)
set_target_properties(test_gateway_lease_bug PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_test(NAME test_gateway_lease_bug COMMAND test_gateway_lease_bug)
set_tests_properties(test_gateway_lease_bug PROPERTIES LABELS "unit;bug" TIMEOUT 60 WILL_FAIL TRUE)
wp_fuzz(fuzz_gateway_session CORPUS tests/fuzz/corpus/gateway_session SOURCES fuzz/fuzz_gateway_session.c LINK wp_gateway)
wp_fuzz(fuzz_gateway_upgrade CORPUS tests/fuzz/corpus/gateway_upgrade SOURCES fuzz/fuzz_gateway_upgrade.c LINK wp_gateway)
wp_unit_test(test_gateway_sealing SOURCES unit/gateway/test_gateway_sealing.c support/secure_fixture.c LINK wp_gateway wp_secure dep_sodium)
