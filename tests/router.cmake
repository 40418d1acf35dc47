wp_unit_tests(wp_support_clock wp_support_storage wp_sim_store wp_router dep_sodium dep_jansson)
target_compile_definitions(test_lifecycle PRIVATE WP_PAGING_MANUAL="${CMAKE_SOURCE_DIR}/docs/reference/page-states.md")
wp_wrap(test_router_keepers wp_heads_write)
wp_wrap(test_router_peer wp_store_fact_set wp_form_bar)
wp_wrap(test_router_heads setsockopt)
wp_wrap(test_router_clock wp_clock_wall_ms wp_clock_boot_ms)
wp_wrap(test_router_held wp_link_send)
wp_wrap(test_delivery_turns wp_link_send wp_link_role wp_machine_key_part wp_machine_expose)
wp_wrap(test_wakeup_turns wp_link_send wp_shard_serves wp_reactor_time wp_dispatch_device_attached wp_machine_appended
  wp_machine_wakeable wp_machine_push wp_machine_push_backlog wp_machine_mailbox_user wp_machine_unacknowledged_each
  wp_machine_untaken_each)
wp_wrap(test_router_level wp_command_find wp_group_lease_ms wp_meta_level)
wp_wrap(test_router_removal wp_group_leading wp_group_term wp_group_replica wp_replica_last_index wp_group_destroy
  wp_shard_evict wp_log_submit)
wp_wrap(test_router_throttle wp_store_lag)
wp_wrap(test_router_upgrade wp_clock_wall_ms)
wp_wrap(test_machine_level wp_command_find)

# The model runs against a state machine with limits small enough to reach. These objects replace the product's.
set(tiny_limits WP_RECEIPTS_MAX=12 WP_ONE_TIME_KEYS_MAX=6)
wp_sources_naming(tiny_sources "WP_RECEIPTS_MAX|WP_ONE_TIME_KEYS_MAX" wp_machine)
add_library(wp_machine_tiny OBJECT ${tiny_sources})
target_link_libraries(wp_machine_tiny PRIVATE wp_flags wp_test_flags wp_machine wp_storage dep_sodium)
target_compile_definitions(wp_machine_tiny PRIVATE ${tiny_limits})
set_source_files_properties(unit/router/machine_model.c PROPERTIES COMPILE_DEFINITIONS "${tiny_limits}")
target_link_libraries(test_machine_model PRIVATE wp_machine_tiny)
if(WP_BUG_TESTS)
  target_link_libraries(wp_machine_tiny PRIVATE wp_bug)
  list(TRANSFORM tiny_sources REPLACE ".*/router/" "/router/")
  list(JOIN tiny_sources "|" replaced)
  target_sources(test_machine_model PRIVATE "$<FILTER:$<TARGET_OBJECTS:wp_machine_bugs>,EXCLUDE,${replaced}>")
endif()
foreach(bug DUPLICATE_WINDOW_NOT_STORED EXPIRY_DEPENDS_ON_LANE CURSOR_GOES_BACK FIRST_DEVICE_DROPS_MESSAGE OLD_ATTACHMENT_SUBMITS
    UNSENT_COUNTS_AS_RESENT ATTACH_EPOCH_RESTARTS INDEX_ROW_STAYS TIME_GOES_BACK SET_ASIDE_DELETES OUTBOX_ITEM_APPLIED_TWICE
    OUTBOX_TAKEN_NOT_STORED RECEIPT_PER_DEVICE FORMER_MEMBER_SERVED WATERMARK_NOT_STORED LIMITS_NOT_STORED SHARED_BODY_GOES_EARLY
    SHARED_BODY_STAYS BODY_NUMBER_REUSED ONE_TIME_KEY_REUSED TOKEN_REUSED UNREADABLE_COPY_QUEUED LOCK_NOT_STORED
    GRANT_USE_NOT_STORED PART_GOES_TO_ALL_MEMBERS)
  wp_bug_test(test_machine_bug_${bug} ${bug} COMMAND test_machine_model)
endforeach()
wp_with_bugs(test_machine_reserve wp_machine)
wp_bug_test(test_machine_bug_STAT_WITHOUT_RESERVE STAT_WITHOUT_RESERVE COMMAND test_machine_reserve_bugs)

if(WP_BUG_TESTS)
  target_link_libraries(test_machine_lost PRIVATE wp_bug wp_machine_bugs)
endif()
foreach(bug NOTICE_ENDS_TWICE SEALING_NOT_STORED REPLACED_DEVICE_NOT_STORED)
  wp_bug_test(test_machine_bug_${bug} ${bug} COMMAND test_machine_lost)
endforeach()

wp_with_bugs(test_machine_paging wp_machine)
wp_bug_test(test_machine_bug_STORED_COUNTS_AS_SHOWN STORED_COUNTS_AS_SHOWN COMMAND test_machine_paging_bugs)

wp_with_bugs(test_machine_leaver wp_machine)
wp_bug_test(test_machine_bug_TEAM_MESSAGE_TO_REUSED_NAME TEAM_MESSAGE_TO_REUSED_NAME COMMAND test_machine_leaver_bugs)

wp_with_bugs(test_machine_ring wp_machine)
wp_bug_test(test_machine_bug_REPLACEMENT_DELAYS_RING REPLACEMENT_DELAYS_RING COMMAND test_machine_ring_bugs)

wp_with_bugs(test_machine_retime wp_machine)
wp_bug_test(test_machine_bug_CORRECTION_DELAYS_DEADLINE CORRECTION_DELAYS_DEADLINE COMMAND test_machine_retime_bugs)

wp_with_bugs(test_machine_intake wp_machine)
foreach(bug SECOND_CLAIM_WINS ALIAS_FOLLOWS_REUSED_NAME LOST_PAGE_IS_REPEAT)
  wp_bug_test(test_machine_bug_${bug} ${bug} COMMAND test_machine_intake_bugs)
endforeach()

wp_with_bugs(test_machine_withdraw wp_machine)
foreach(bug VOID_LINK_NOT_STORED REVOCATION_NOT_STORED)
  wp_bug_test(test_machine_bug_${bug} ${bug} COMMAND test_machine_withdraw_bugs)
endforeach()

wp_fuzz(page_signal LINK wp_machine)
wp_fuzz(pack LINK wp_machine)
wp_fuzz(journal LINK wp_router dep_sodium)
wp_fuzz(machine SOURCES unit/router/machine_*.c LINK wp_machine_tiny wp_machine wp_sim_store dep_cmocka)
target_compile_definitions(fuzz_machine PRIVATE MODEL_MESSAGES=20000u)

# The vault's file at each moment at which the power could fail (crash/README.md); once more with syncs that do nothing,
# which must be found.
set(vault_env ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0)
wp_test_program(crash_vault SOURCES crash/vault.c LINK wp_crash wp_router dep_sodium)
wp_test(test_router_vault_crash COMMAND crash_vault ENV ${vault_env})
if(WP_BUG_TESTS)
  wp_test_program(crash_vault_bug SOURCES crash/vault.c LINK wp_crash wp_router dep_sodium)
  target_compile_definitions(crash_vault_bug PRIVATE WP_VAULT_UNSYNCED)
  wp_wrap(crash_vault_bug fdatasync)
  wp_bug_test(test_router_vault_crash_bug NONE COMMAND crash_vault_bug)
endif()

wp_with_bugs(test_machine_groups wp_machine)
foreach(bug OWNER_NOT_STORED GROUP_REQUEST_APPLIED_TWICE)
  wp_bug_test(test_machine_bug_${bug} ${bug} COMMAND test_machine_groups_bugs)
endforeach()

wp_with_bugs(test_machine_replacement wp_machine)
wp_bug_test(test_machine_bug_REPLACEMENT_SKIPS_READERS REPLACEMENT_SKIPS_READERS COMMAND test_machine_replacement_bugs)

# Logs of simulated shards, and what a release made of each entry (sim/README.md).
set(replay_archive ${CMAKE_CURRENT_SOURCE_DIR}/sim/released_logs.tar.xz)
add_custom_command(OUTPUT replay.stamp DEPENDS ${replay_archive}
  COMMAND ${CMAKE_COMMAND} -E rm -rf replay
  COMMAND ${CMAKE_COMMAND} -E tar xf ${replay_archive}
  COMMAND ${CMAKE_COMMAND} -E touch replay.stamp)
target_sources(test_machine_replay PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/replay.stamp)
wp_with_bugs(test_machine_replay wp_machine wp_proto)
add_dependencies(test_machine_digest test_machine_replay)
add_dependencies(test_machine_allocations test_machine_replay)
wp_wrap(test_machine_allocations wp_arena_alloc wp_assert_failed abort)
if(NOT WP_BUG_TESTS) # It replaces the allocator, and forks thousands of times.
  set_tests_properties(test_machine_allocations PROPERTIES DISABLED TRUE)
endif()
wp_with_bugs(test_machine_allocations wp_machine)
wp_bug_test(test_machine_allocations_bug_FAILED_ALLOCATION_IGNORED FAILED_ALLOCATION_IGNORED COMMAND test_machine_allocations_bugs)
# The failures below prove nothing unless the same program passes without a bug.
wp_bug_test(test_machine_replay_without_bug NONE PASSES COMMAND test_machine_replay_bugs)
# wp_replay_bug_tests(LEVEL LOGS BUG...): the logs that match the pattern LOGS must find each bug. A test ends at the first difference.
function(wp_replay_bug_tests level logs)
  foreach(bug ${ARGN})
    wp_bug_test(test_machine_replay_${level}_bug_${bug} ${bug} COMMAND test_machine_replay_bugs --only ${logs})
  endforeach()
endfunction()
wp_replay_bug_tests(4 "{level1,level2,level3,level4,upgrade}-*"
  # These change the rules of levels 1 to 3.
  ALARM_REPEATED DEADLINE_EARLY LAST_RESORT_SKIPPED DISPLAY_SETTLES_STAT RECALL_STAYS_AT_HOME ALERT_PAGE_NOT_STORED
  REPLACEMENT_RESTARTS_WAIT LAST_ARRIVAL_WINS ROLE_STEP_EARLY ROLE_STEP_REPEATED PART_GOES_TO_NEW_DEVICE LATER_PARTS_RELEASED
  STEPS_OUTLAST_ANSWER PARTS_OUTLIVE_PAGE HAND_OVER_STOPS_DEADLINE VACANT_DURING_HAND_OVER OVERDUE_NOT_HANDED_OVER
  NOTICE_ENDS_STAT
  # These change the rules of level 4.
  STORED_COUNTS_AS_SHOWN FALLBACK_SKIPPED DEFERRED_PAGE_NEVER_STARTS REPLACEMENT_SKIPS_READERS OWNER_NOT_AWAITED FORWARD_NOT_JOINED
  REQUEST_STAYS_AT_HOME ROLE_NOTICES_IN_TWO_LANES NEW_END_NOT_ANNOUNCED OFF_DUTY_SILENCES_ROLE OFF_DUTY_WOKEN
  CORRECTION_DELAYS_DEADLINE RING_CLAIMED_TWICE LOST_RING_COUNTS HELPDESK_WIPES_ALONE)
wp_replay_bug_tests(5 "{level,upgrade}5-*"
  STORING_ENDS_PAGE FORWARD_NEVER_RETURNS LINK_MISSES_LATECOMER LINK_LEAVES_LIST DEFERRED_TEXT_NOT_READ UNANNOUNCED_RING_COUNTS
  PACK_INDEX_KEEPS_ROW PACK_LOSES_WAITING_TEXT MUTE_SKIPS_EARLIER_ROW REPLAY_TAKES_UNREADABLE HISTORY_NOT_KEPT MAILBOX_PART_NOT_STORED)
wp_replay_bug_tests(6 "{level,upgrade}6-*"
  OPENING_FINISHES_WORK QUIET_TEXT_RINGS FORWARDER_RELIEVED_EARLY WORK_RESTS_WITH_LEAVER OPENING_STOPS_CLIMB UNNAMED_COVER_CALLED
  FORWARD_NEVER_RETURNS LINK_LEAVES_LIST ACTIVITY_TIME_ROUNDED)

wp_with_bugs(test_machine_role wp_machine)
wp_bug_test(test_machine_role_bug_NEW_END_NOT_ANNOUNCED NEW_END_NOT_ANNOUNCED COMMAND test_machine_role_bugs)
wp_bug_test(test_machine_role_bug_OFF_DUTY_SILENCES_ROLE OFF_DUTY_SILENCES_ROLE COMMAND test_machine_role_bugs)

# Every order of a page's events in a small world (explore/README.md).
wp_test_program(wardpost-explore SOURCES explore/*.c LINK wp_machine)
if(WP_ASAN OR WP_TSAN OR WP_COVERAGE)
  wp_test(test_page_explore COMMAND wardpost-explore 1)
else()
  wp_test(test_page_explore COMMAND wardpost-explore 2)
  foreach(scenario stat urgent urgent-far urgent-forwards urgent-links lab-stat-corrected)
    string(REPLACE "-" "_" name test_page_explore_deep_${scenario})
    wp_test(${name} COMMAND wardpost-explore 3 ${scenario})
    set_property(TEST ${name} APPEND PROPERTY LABELS full)
  endforeach()
endif()
wp_with_bugs(wardpost-explore wp_machine)
function(wp_explore_bug_tests bound scenario)
  foreach(bug ${ARGN})
    wp_bug_test(test_page_explore_bug_${bug} ${bug} PASSES COMMAND wardpost-explore_bugs ${bound} ${scenario})
    if(WP_BUG_TESTS) # An unknown scenario fails too, and must not pass for a find.
      set_property(TEST test_page_explore_bug_${bug} PROPERTY PASS_REGULAR_EXPRESSION "^BREACH")
    endif()
  endforeach()
endfunction()
wp_explore_bug_tests(2 stat ALARM_REPEATED DEADLINE_EARLY LAST_RESORT_SKIPPED RECALL_STAYS_AT_HOME ROLE_STEP_EARLY ROLE_STEP_REPEATED
  STEPS_OUTLAST_ANSWER HAND_OVER_STOPS_DEADLINE VACANT_DURING_HAND_OVER OVERDUE_NOT_HANDED_OVER NOTICE_ENDS_STAT REQUEST_STAYS_AT_HOME)
wp_explore_bug_tests(2 stat-upheavals STORED_COUNTS_AS_SHOWN)
wp_explore_bug_tests(2 lab-stat REPLACEMENT_SKIPS_READERS)
wp_explore_bug_tests(2 lab-urgent FALLBACK_SKIPPED)
wp_explore_bug_tests(1 lab-correction OWNER_NOT_AWAITED)
wp_explore_bug_tests(2 urgent STORING_ENDS_PAGE)
wp_explore_bug_tests(2 urgent-climbs OPENING_STOPS_CLIMB)
wp_explore_bug_tests(2 urgent-forwards FORWARD_NEVER_RETURNS)
wp_explore_bug_tests(3 urgent-links LINK_MISSES_LATECOMER LINK_LEAVES_LIST)

wp_with_bugs(test_machine_people wp_machine)
foreach(bug STORING_ENDS_PAGE FORWARD_NEVER_RETURNS LINK_MISSES_LATECOMER LINK_LEAVES_LIST OPENING_STOPS_CLIMB)
  wp_bug_test(test_machine_people_bug_${bug} ${bug} COMMAND test_machine_people_bugs)
endforeach()

wp_with_bugs(test_machine_history wp_machine)
foreach(bug REPLAY_TAKES_UNREADABLE HISTORY_NOT_KEPT MAILBOX_PART_NOT_STORED)
  wp_bug_test(test_machine_history_bug_${bug} ${bug} COMMAND test_machine_history_bugs)
endforeach()
