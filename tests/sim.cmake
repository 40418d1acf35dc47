# The simulator (sim/README.md): the cores of every program on a simulated machine. tests/sim defines what the cores ask of libuv,
# of ZeroMQ sockets, of clocks and of randomness, and the linker prefers those definitions to the ones in the libraries.
set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/sim_commit.c)
add_custom_target(sim_commit BYPRODUCTS ${commit_source} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${commit_source} -P tools/cmake/commit.cmake)
# wp_client comes first: gateway/edge, which is not simulated, also exports names that begin with wp_connection.
wp_test_program(wardpost-sim SOURCES sim/*.c sim/phones/*.c ${CMAKE_SOURCE_DIR}/ctl/pki/history_key.c ${commit_source}
  LINK wp_bug wp_sim_device wp_client wp_bridge_dispatcher wp_router wp_gateway_push wp_gateway wp_sim_store
  dep_raft dep_sodium dep_zmq dep_jansson dep_sqlite)
set_target_properties(wardpost-sim PROPERTIES WP_ORDERED_LINK ON)
# The device and the servers both export these names, so the simulator links a device whose sources that use them are compiled again.
set(shared_names wp_store_close wp_store_error_text wp_plain_check)
list(JOIN shared_names | pattern)
wp_sources_naming(renamed ${pattern} wp_core wp_device)
string(REPLACE "${CMAKE_SOURCE_DIR}/client/" "" pattern "${renamed}")
list(JOIN pattern | pattern)
add_library(wp_sim_device STATIC EXCLUDE_FROM_ALL ${renamed}
  "$<FILTER:$<TARGET_OBJECTS:wp_core>,EXCLUDE,${pattern}>" "$<FILTER:$<TARGET_OBJECTS:wp_device>,EXCLUDE,${pattern}>")
target_link_libraries(wp_sim_device PRIVATE wp_flags wp_client wp_secure dep_jansson dep_sodium dep_sqlite)
list(TRANSFORM shared_names REPLACE "^(.+)$" "\\1=device_\\1")
target_compile_definitions(wp_sim_device PRIVATE ${shared_names})
wp_wrap(wardpost-sim pthread_cond_timedwait nanosleep wp_management_argument)
wp_wrap(wardpost-sim wp_log_submit wp_state_commit wp_shard_apply wp_meta_group_apply wp_store_shard_wipe wp_state_install_commit
  wp_group_lease_ms wp_lease_held wp_leases_granted wp_shard_send wp_replica_start wp_replica_finish wp_stat_accepted wp_machine_ended
  wp_machine_outbox_add wp_mailbox_append wp_session_input wp_machine_notified wp_push_skip_muted)
wp_wrap(wardpost-sim wp_store_lag wp_throttle_rates wp_submits_throttle wp_submits_next)
wp_wrap(wardpost-sim wp_reactor_pump_writable wp_dispatch_refused wp_link_send)
wp_wrap(wardpost-sim wp_stat_hold wp_trace_store wp_notice_queue wp_roles_hand_over wp_stat_team_changed)
wp_wrap(wardpost-sim wp_machine_apply)
wp_wrap(wardpost-sim wp_divergence_compare wp_arena_alloc)
wp_wrap(wardpost-sim wp_mailbox_queue wp_page_defer wp_stat_pass_on wp_stat_rejected wp_machine_ended_close)
wp_wrap(wardpost-sim wp_state_put wp_state_insert wp_state_delete wp_state_delete_run wp_state_delete_range wp_state_install_add)
if(WP_BUG_TESTS)
  target_link_libraries(wardpost-sim PRIVATE wp_proto_bugs wp_cluster_bugs wp_meta_bugs wp_dispatch_bugs wp_router_bugs wp_gateway_bugs
    wp_sim_store_bugs)
  target_sources(wardpost-sim PRIVATE "$<FILTER:$<TARGET_OBJECTS:wp_machine_bugs>,EXCLUDE,/pack\\.c\\.o$>"
    "$<FILTER:$<TARGET_OBJECTS:wp_storage_bugs>,EXCLUDE,/storage/rocks/>")
endif()
# A run is shorter than the minute after which a pack is rewritten, so the simulator compiles its own pack.c. Other programs must keep
# the product's delay, or test_machine_replay_bugs would fail without a seeded bug.
wp_sources_naming(pack_source WP_PACK_ERASE_MS wp_machine)
target_sources(wardpost-sim PRIVATE ${pack_source})
set_source_files_properties(${pack_source} PROPERTIES
  COMPILE_DEFINITIONS "$<$<STREQUAL:$<TARGET_PROPERTY:NAME>,wardpost-sim>:WP_PACK_ERASE_MS=200U>")

wp_unit_tests()
target_sources(test_fault_names PRIVATE sim/fault_names.c)
target_sources(test_chronicle PRIVATE sim/chronicle.c sim/world.c)
target_link_libraries(test_chronicle PRIVATE wp_proto)

# Each commit: a hundred seeds, fewer under sanitizers.
set(sim_seeds 100)
if(WP_ASAN)
  set(sim_seeds 25)
elseif(WP_COVERAGE)
  set(sim_seeds 15) # not optimized
endif()
# A test fails if a check whose name begins with one of its prefixes never applied. With fewer seeds, that could happen by chance.
function(wp_sim_expect variable)
  list(JOIN ARGN "," prefixes)
  set(${variable} "" PARENT_SCOPE)
  if(sim_seeds EQUAL 100)
    set(${variable} --expect ${prefixes} PARENT_SCOPE)
  endif()
endfunction()
wp_sim_expect(expect I13-fires I13-once I14-not-early I18-alarm I18-asked I18-delivery I18-last-resort I18-taken I19-on-phone
  I41-named-key I41-named-notice I41-named-status I41-named-text I45-passed-on I45-receipts I8-level-)
wp_test(test_sim COMMAND wardpost-sim --seed 1 --count ${sim_seeds} ${expect} TIMEOUT 600) # seconds; minutes on a busy machine
# A removed router loses its disk once more before it is added again.
wp_test(test_sim_removed_router_emptied COMMAND wardpost-sim --seed 864100125 --seconds 20 --faults default)
# The same faults after the loss of a majority and the recovery.
math(EXPR recovery_seeds "${sim_seeds} / 2")
wp_test(test_sim_recovery COMMAND wardpost-sim --faults default,disaster --seed 1 --count ${recovery_seeds} TIMEOUT 600)
wp_bug_test(test_sim_bug_OUTBOX_AGREEMENT_SKIPPED OUTBOX_AGREEMENT_SKIPPED
  COMMAND wardpost-sim --faults default,disaster --seed 3 --count 40)
wp_bug_test(test_sim_bug_RAISED_STAT_UNTIMED RAISED_STAT_UNTIMED COMMAND wardpost-sim --faults default,disaster --seed 1 --count 40)
# The same over links that take one delivery at a time.
math(EXPR narrow_seeds "${sim_seeds} / 5")
wp_test(test_sim_narrow COMMAND wardpost-sim --faults default,narrow --seed 1 --count ${narrow_seeds} TIMEOUT 600)
wp_bug_test(test_sim_bug_LOWEST_SHARD_SERVED_FIRST LOWEST_SHARD_SERVED_FIRST
  COMMAND wardpost-sim --faults default,narrow --seed 1 --count 60)
# The same with on-call roles.
math(EXPR role_seeds "${sim_seeds} / 4")
wp_sim_expect(expect I40-not-early I40-order I41-deleted I41-device I41-held-removed I41-named-key I41-step
  I42-no-step I43-holder I43-routed I43-told I44-order I44-true I45-text)
wp_test(test_sim_roles COMMAND wardpost-sim --faults default,roles --seed 1 --count ${role_seeds} ${expect} TIMEOUT 600)
foreach(bug ROLE_STEP_EARLY ROLE_STEP_REPEATED PART_GOES_TO_NEW_DEVICE LATER_PARTS_RELEASED STEPS_OUTLAST_ANSWER
    PARTS_OUTLIVE_PAGE HAND_OVER_STOPS_DEADLINE VACANT_DURING_HAND_OVER OVERDUE_NOT_HANDED_OVER ROLE_NOTICES_IN_TWO_LANES
    NOTICE_ENDS_STAT)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults default,roles --seed 1 --count 100)
endforeach()
wp_bug_test(test_sim_bug_UNNAMED_COVER_CALLED UNNAMED_COVER_CALLED
  COMMAND wardpost-sim --faults default,roles --seed 1 --count 20)
if(WP_BUG_TESTS)
  # The breach names its page, and the story has the page's submit, the wrong step and the mailbox that got the key.
  wp_test(test_sim_breach_story COMMAND wardpost-sim --faults default,roles --seed 1 --count 20 ENV WP_BUG=UNNAMED_COVER_CALLED)
  set_tests_properties(test_sim_breach_story PROPERTIES PASS_REGULAR_EXPRESSION
    "I41 at [^\n]* page [-0-9a-f]+.*story of page [-0-9a-f]+.*[*] lab submits it.*[*] shard .: COVER .*[*] the mailbox of [^ ]+ gets a notice")
endif()
# Without crashes, many more pages are opened, answered and handed over.
math(EXPR ward_seeds "${sim_seeds} / 10")
wp_sim_expect(expect I46- I47-)
wp_test(test_sim_ward COMMAND wardpost-sim --faults teams,roles --seconds 20 --seed 1 --count ${ward_seeds} ${expect} TIMEOUT 600)
wp_bug_test(test_sim_bug_STORING_ENDS_PAGE STORING_ENDS_PAGE
  COMMAND wardpost-sim --faults teams,roles --seconds 20 --seed 1 --count 40)
wp_bug_test(test_sim_bug_DEFERRED_TEXT_NOT_READ DEFERRED_TEXT_NOT_READ
  COMMAND wardpost-sim --faults teams,roles --seconds 20 --seed 1 --count 40)
# A ward that has time to work.
foreach(bug FALLBACK_SKIPPED DEFERRED_PAGE_NEVER_STARTS)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults teams --seconds 20 --seed 1 --count 60)
endforeach()
foreach(bug STORED_COUNTS_AS_SHOWN HELPDESK_WIPES_ALONE)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults teams --seconds 20 --seed 13 --count 60)
endforeach()
wp_bug_test(test_sim_bug_OWNER_NOT_AWAITED OWNER_NOT_AWAITED
  COMMAND wardpost-sim --faults teams,recall,roles --seconds 20 --seed 17 --count 60)
foreach(bug SHARED_INDEX_KEEPS_ROW RECEIPT_NAMES_ONE_MEMBER PACK_INDEX_KEEPS_ROW PACK_LOSES_WAITING_TEXT)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --seed 1 --count 100)
endforeach()
# The same with a hospital system that repeats its pages.
wp_test(test_sim_repeats COMMAND wardpost-sim --faults default,repeats --seed 1 --count ${narrow_seeds} TIMEOUT 600)
foreach(bug REPEAT_PER_DEVICE_AT_GATEWAY LEDGER_NOT_STORED OTHER_CONTENT_IS_REPEAT REPEAT_PER_DEVICE_AT_SHARD)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults default,repeats --seed 1 --count 60)
endforeach()
# The same while people start and change groups.
wp_sim_expect(expect I35-arrives I35-readers I35-verdict)
wp_test(test_sim_groups COMMAND wardpost-sim --faults default,groups --seed 1 --count ${narrow_seeds} ${expect} TIMEOUT 600)
foreach(bug REMOVED_MEMBER_SERVED STAT_FOLLOWS_NEW_MEMBER LEAVER_STAYS_IN_GROUPS)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults default,groups --seed 1 --count 40)
endforeach()
# Roles, recall, repeats and groups at once. The ward's pages are then recalled and replaced too.
math(EXPR together_seeds "${sim_seeds} / 10")
wp_test(test_sim_together COMMAND wardpost-sim --faults default,paging-no-rings --seed 1 --count ${together_seeds} TIMEOUT 600)
# A run must repeat its digests.
wp_test(test_sim_twice COMMAND wardpost-sim --faults default,paging-no-rings --seconds 5 --count 8 --digest --twice)
# A name that is not in the table must abort the program, so that it cannot count as a bug found.
wp_test(test_sim_unknown_bug COMMAND sh -c "ulimit -c 0 && $0 --help && exit 1 || test $? = 134" $<TARGET_FILE:wardpost-sim>
  ENV WP_BUG=NO_SUCH_BUG)
# A misspelt fault is a usage error, and starts no run.
wp_test(test_sim_unknown_fault COMMAND sh -c "$0 --faults default,pagin && exit 1 || test $? = 64" $<TARGET_FILE:wardpost-sim>)
# A fault that cannot run is named.
wp_test(test_sim_fault_left_out COMMAND wardpost-sim --faults history,disaster --count 0)
set_tests_properties(test_sim_fault_left_out PROPERTIES PASS_REGULAR_EXPRESSION "left out[^\n]*: history\n")
# A check that never applies fails the command: without the fault `groups`, nobody writes to a group.
wp_test(test_sim_never_counted COMMAND sh -c "$0 --seed 3 --expect I35-verdict && exit 1 || test $? = 1" $<TARGET_FILE:wardpost-sim>)
# Test the tester: what the simulator finds within a few seeds it must go on finding. It stops at the first.
foreach(bug VOTE_NOT_STORED APPLY_BEFORE_COMMIT OLD_WRITE_COMPLETES_NEW HARD_STATE_NOT_AWAITED CONFIGURATION_INSIDE_BATCH
    OLD_TERM_COMMITTED DUPLICATE_WINDOW_NOT_STORED FIRST_DEVICE_DROPS_MESSAGE INDEX_ROW_STAYS LEASE_FROM_ANSWER
    OUTBOX_TAKEN_NOT_STORED RECEIPT_PER_DEVICE WATERMARK_NOT_STORED LIMITS_NOT_STORED LEVEL_NOT_STORED NOTICE_ENDS_TWICE
    LEAVER_WITHOUT_RECEIPTS PROFILE_NOT_STORED ALARM_REPEATED DEADLINE_EARLY JOURNAL_COUNTER_NOT_STORED RELEASE_UNLOCKS
    LAST_RESORT_SKIPPED REPLICATION_NOT_STORED
    STALE_MEMBER_COUNTS_AS_SERVED THROTTLE_NEVER_LAPSES STAT_THROTTLED REFUSALS_NOT_STORED)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --seed 1 --count 40)
endforeach()
wp_bug_test(test_sim_bug_DISPLAY_SETTLES_STAT DISPLAY_SETTLES_STAT COMMAND wardpost-sim --seed 106 --count 100)
wp_bug_test(test_sim_bug_SHARE_LOSS_NOT_STORED SHARE_LOSS_NOT_STORED COMMAND wardpost-sim --seed 208 --count 100)
wp_bug_test(test_sim_bug_OFF_DUTY_WOKEN OFF_DUTY_WOKEN COMMAND wardpost-sim --seed 12 --count 100)
wp_bug_test(test_sim_bug_MUTE_SKIPS_EARLIER_ROW MUTE_SKIPS_EARLIER_ROW COMMAND wardpost-sim --seed 36 --count 100)
wp_bug_test(test_sim_bug_TEAM_PHONE_NOT_STORED TEAM_PHONE_NOT_STORED COMMAND wardpost-sim --seed 20 --count 100)
foreach(bug DIRECTORY_KEY_NOT_STORED RETURN_UNDOES_LOCK)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --seed 2 --count 80)
endforeach()
foreach(bug OWN_MESSAGE_SETTLED_FOR_ALL PUBACK_COVERS_UNSENT BATCH_TAKES_ANY_RECEIPT) # quiet messages and batches of receipts
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --seed 1 --count 40)
endforeach()
# These are rare, so the search begins at a seed that shows each.
wp_bug_test(test_sim_bug_WAKE_UP_NOT_STORED WAKE_UP_NOT_STORED COMMAND wardpost-sim --seed 72 --count 200 TIMEOUT 600)
wp_bug_test(test_sim_bug_REVOCATION_NOT_STORED REVOCATION_NOT_STORED COMMAND wardpost-sim --seed 84 --count 200 TIMEOUT 600)
wp_bug_test(test_sim_bug_ATTACH_EPOCH_RESTARTS ATTACH_EPOCH_RESTARTS COMMAND wardpost-sim --seed 47 --count 200 TIMEOUT 600)
wp_bug_test(test_sim_bug_COPIES_REPEAT_AFTER_ATTACH COPIES_REPEAT_AFTER_ATTACH COMMAND wardpost-sim --seed 1 --count 200 TIMEOUT 600)
# The product's own comparison must take place, and must be what finds a replica that diverges.
wp_test(test_sim_digests COMMAND wardpost-sim --seed 1 --count 5 --expect I7-digest)
wp_bug_test(test_sim_bug_ACTIVITY_TIME_ROUNDED ACTIVITY_TIME_ROUNDED PASSES
  COMMAND sh -c "$0 --seed 1 --count 20 | grep 'I7.*warns that'" $<TARGET_FILE:wardpost-sim>)
# A router whose malloc fails during an apply must stop.
wp_test(test_sim_allocations COMMAND wardpost-sim --faults default,allocations --seed 1 --count 10 --expect I7-allocation
  ENV ASAN_OPTIONS=allocator_may_return_null=1)
wp_bug_test(test_sim_bug_FAILED_ALLOCATION_IGNORED FAILED_ALLOCATION_IGNORED
  COMMAND wardpost-sim --faults default,allocations --seed 1 --count 40)
# Senders take messages back, under the usual faults.
math(EXPR recall_seeds "${sim_seeds} / 3")
wp_sim_expect(expect I30-not-delivered I30-not-overdue I30-undelivered I31-inherits I31-last-open I31-told I41-named-earlier)
wp_test(test_sim_recall COMMAND wardpost-sim --faults default,recall --seed 1 --count ${recall_seeds} ${expect} TIMEOUT 600)
foreach(bug EARLIER_LEADERS_FORGOTTEN RACING_DELIVERY_OVERLOOKED RECALL_STAYS_AT_HOME ALERT_PAGE_NOT_STORED
    REPLACEMENT_RESTARTS_WAIT REPLACEMENT_SKIPS_READERS LAST_ARRIVAL_WINS FORWARD_NOT_JOINED)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults default,recall --seed 1 --count 200 TIMEOUT 600)
endforeach()
# The usual faults while the routers' clocks are stepped, start wrong and are corrected.
wp_test(test_sim_clocks COMMAND wardpost-sim --faults default,clock-steps --seed 1 --count ${narrow_seeds} TIMEOUT 600)
# With recalls, bridges, roles and groups too.
math(EXPR combined_seeds "(${sim_seeds} + 24) / 25")
wp_test(test_sim_clocks_combined
  COMMAND wardpost-sim --faults default,paging-no-rings,clock-steps --seed 1 --count ${combined_seeds} TIMEOUT 600)
wp_bug_test(test_sim_bug_DEADLINE_FOLLOWS_WALL_CLOCK DEADLINE_FOLLOWS_WALL_CLOCK
  COMMAND wardpost-sim --faults default,clock-steps --seed 1 --count 40)
# The same while two bridges ring people about their STAT messages.
wp_sim_expect(expect I70-rung I71-begins I71-ends I72-alone)
wp_test(test_sim_rings COMMAND wardpost-sim --faults default,rings --seed 1 --count ${together_seeds} ${expect} TIMEOUT 600)
foreach(bug RING_CLAIMED_TWICE LOST_RING_COUNTS UNANNOUNCED_RING_COUNTS RING_OUTLASTS_STAT)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults default,rings --seed 8 --count 40)
endforeach()
# The usual faults while a person with history replaces phones and works shifts.
wp_sim_expect(expect I80-delivered I80-secret I80-waiting)
wp_test(test_sim_history COMMAND wardpost-sim --faults default,history --seed 1 --count ${role_seeds} ${expect} TIMEOUT 600)
# The same beside the ward with its roles, and beside groups.
wp_sim_expect(expect I35-verdict I40-order I80-secret)
wp_test(test_sim_history_together
  COMMAND wardpost-sim --faults default,history,roles,groups --seed 1 --count ${combined_seeds} ${expect} TIMEOUT 600)
foreach(bug REPLAY_TAKES_UNREADABLE HISTORY_NOT_KEPT MAILBOX_PART_NOT_STORED)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults default,history --seed 1 --count 40)
endforeach()

# Real phones (sim/phones/README.md). The days must reach every check.
set(days --faults phones --seconds 15 --seed 1)
wp_test(test_sim_phones COMMAND wardpost-sim --faults default,allocations,phones --seed 1 --count ${together_seeds}
  ENV ASAN_OPTIONS=allocator_may_return_null=1)
wp_test(test_sim_phones_repeat COMMAND wardpost-sim --faults default,phones --seconds 5 --seed 3 --count 2 --digest --twice)
if(sim_seeds EQUAL 100)
  wp_test(test_sim_phones_days COMMAND wardpost-sim ${days} --count 120 --expect S-,I41-named-link)
  set_property(TEST test_sim_phones_days APPEND PROPERTY LABELS full)
endif()
foreach(bug STORING_ENDS_PAGE FORWARD_NEVER_RETURNS LINK_MISSES_LATECOMER LINK_LEAVES_LIST UNNAMED_COVER_CALLED
    OPENING_FINISHES_WORK FORWARDER_RELIEVED_EARLY)
  wp_bug_test(test_sim_phones_bug_${bug} ${bug} COMMAND wardpost-sim ${days} --count 150)
endforeach()
if(WP_BUG_TESTS)
  # A breach prints what people did, what their screens show, and what the cluster did.
  wp_test(test_sim_phones_breach_story COMMAND wardpost-sim ${days} --count 150 ENV WP_BUG=FORWARD_NEVER_RETURNS)
  set_tests_properties(test_sim_phones_breach_story PROPERTIES PASS_REGULAR_EXPRESSION
    "S-returned at.*\n[a-z/]+ (forwards|hands) .*The screens at rest.*Waiting for.*story of page.*FORWARDED")
endif()

# Stories (stories/README.md). Their variants with a cut after each packet take an hour of CPU time, so these tests run a sample
# of them, in the release build, and `make test-cuts` runs all.
file(GLOB stories CONFIGURE_DEPENDS stories/*.story)
wp_test(test_stories COMMAND wardpost-sim story ${stories})
# During a rolling upgrade, people must see the same at the floor.
file(GLOB rules CONFIGURE_DEPENDS stories/rule-*.story)
wp_test(test_stories_floor COMMAND wardpost-sim story --level 6 ${rules})
list(FILTER stories EXCLUDE REGEX "/hour-[^/]*$") # These are too long to cut.
if(sim_seeds EQUAL 100)
  foreach(series IN ITEMS case move paging rule shared ward)
    set(members ${stories})
    list(FILTER members INCLUDE REGEX "/${series}-[^/]*$")
    list(REMOVE_ITEM stories ${members})
    wp_test(test_stories_cut_${series} COMMAND wardpost-sim story --cuts --quick --sample ${members})
    set_property(TEST test_stories_cut_${series} APPEND PROPERTY LABELS slow)
    if(NOT series MATCHES "^(move|paging)$")
      set_property(TEST test_stories_cut_${series} APPEND PROPERTY LABELS full)
    endif()
  endforeach()
  if(stories)
    message(FATAL_ERROR "The name of a story must begin with one of the series in tests/sim.cmake: ${stories}")
  endif()
endif()
