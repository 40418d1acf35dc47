wp_unit_tests(wp_support_secure wp_support_page wp_mqtt wp_backup)
target_compile_definitions(test_phone PRIVATE WP_PHONE_VECTORS="${CMAKE_CURRENT_SOURCE_DIR}/vectors/phones.tsv")

wp_wrap(test_secure_schedules crypto_aead_xchacha20poly1305_ietf_encrypt crypto_box_keypair crypto_scalarmult
  crypto_scalarmult_base crypto_sign_verify_detached)
wp_with_bugs(test_secure_schedules wp_secure)
foreach(bug MESSAGE_KEY_REUSED LATE_MESSAGE_OPENS_TWICE KEY_NOT_BOUND_TO_MESSAGE SKIPPED_KEYS_NOT_STORED FAILURE_CHANGES_SESSION
    SESSION_START_REPLAYED)
  wp_bug_test(test_secure_bug_${bug} ${bug} COMMAND test_secure_schedules_bugs --count 200)
endforeach()

# Every short sequence of acts on a page (explore/README.md).
wp_test_program(wardpost-explore-rules SOURCES explore/rules/*.c LINK wp_support_page)
if(WP_ASAN OR WP_TSAN OR WP_COVERAGE)
  wp_test(test_page_rules_explore COMMAND wardpost-explore-rules 2)
else()
  wp_test(test_page_rules_explore COMMAND wardpost-explore-rules 3)
  wp_test(test_page_rules_explore_deep COMMAND wardpost-explore-rules 4)
  set_property(TEST test_page_rules_explore_deep APPEND PROPERTY LABELS full)
endif()
wp_with_bugs(wardpost-explore-rules wp_proto)
wp_with_bugs(test_page_rules wp_proto)
foreach(bug OPENING_FINISHES_WORK QUIET_TEXT_RINGS FORWARDER_RELIEVED_EARLY WORK_RESTS_WITH_LEAVER)
  wp_bug_test(test_page_rules_bug_${bug} ${bug} COMMAND test_page_rules_bugs)
  wp_bug_test(test_page_rules_explore_bug_${bug} ${bug} COMMAND wardpost-explore-rules_bugs 2)
endforeach()

wp_test(test_crypto_reference COMMAND ${Python3_EXECUTABLE} -B -m pytest -q -p no:cacheprovider ${CMAKE_CURRENT_SOURCE_DIR}/vectors)

# Seeds come from fuzz/make_corpus*.py; the other files of a corpus were found by fuzzing.
wp_fuzz(mqtt SOURCES unit/proto/test_mqtt_support.c LINK wp_mqtt)
wp_fuzz(backup LINK wp_backup dep_sodium)
wp_fuzz(day_file LINK wp_report dep_sodium)
wp_fuzz(address LINK wp_proto)
wp_fuzz(key_parts LINK wp_proto)
wp_fuzz(frame LINK wp_proto)
wp_fuzz(receipt_batch LINK wp_proto)
wp_fuzz(page_status LINK wp_support_page)
wp_fuzz(submit LINK wp_proto)
wp_fuzz(direct_frame LINK wp_secure dep_sodium)
wp_fuzz(push_endpoint LINK wp_proto dep_curl)
wp_fuzz(secure LINK wp_support_secure)
wp_test_library(wp_fuzz_schema SOURCES fuzz/fuzz_schema.c LINK wp_proto)
foreach(schema IN ITEMS envelope fabric command record)
  wp_fuzz(schema_${schema} LINK wp_fuzz_schema)
endforeach()

wp_test(test_policy_table COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/unit/proto/policy_table.py
  ${CMAKE_C_COMPILER} ${PROTOC_C})
