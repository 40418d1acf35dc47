# Keys, certificates, sessions and sealing.
foreach(part IN ITEMS vectors certificate password link ratchet sessions letter witness)
  wp_unit_test(test_secure_${part} SOURCES unit/proto/test_secure_${part}.c support/secure_fixture.c LINK wp_secure wp_proto dep_sodium)
endforeach()

# Random schedules run on code whose seeded bugs (secure/README.md) are chosen at run time.
get_target_property(secure_sources wp_secure SOURCES)
wp_library(wp_secure_bugs SOURCES ${secure_sources} PUBLIC wp_base wp_proto LINK dep_sodium)
target_compile_options(wp_secure_bugs PRIVATE -UWP_BUG -DWP_BUG=wp_secure_bug
  -include ${CMAKE_CURRENT_SOURCE_DIR}/unit/proto/secure_bug.h)
wp_unit_test(test_secure_schedules SOURCES unit/proto/test_secure_schedules.c unit/proto/secure_people.c unit/proto/secure_pool.c
  support/secure_fixture.c LINK wp_secure_bugs wp_proto dep_sodium)
target_link_options(test_secure_schedules PRIVATE -Wl,--wrap=crypto_aead_xchacha20poly1305_ietf_encrypt
  -Wl,--wrap=crypto_box_keypair -Wl,--wrap=crypto_scalarmult -Wl,--wrap=crypto_scalarmult_base
  -Wl,--wrap=crypto_sign_verify_detached)

# Test the tester: every seeded bug must be found.
foreach(bug 60 61 62 63 64 65)
  add_test(NAME test_secure_bug_${bug} COMMAND test_secure_schedules --count 200 WORKING_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  set_tests_properties(test_secure_bug_${bug} PROPERTIES LABELS "unit;bug" TIMEOUT 120 WILL_FAIL TRUE
    ENVIRONMENT "WP_SECURE_BUG=${bug}")
endforeach()

# Seeds come from tests/fuzz/make_corpus_secure.py.
wp_fuzz(fuzz_secure CORPUS tests/fuzz/corpus/secure SOURCES fuzz/fuzz_secure.c support/secure_fixture.c
  LINK wp_secure wp_proto dep_sodium)
