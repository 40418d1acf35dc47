# The simulator (sim/README.md): the cores of every program on a simulated machine. tests/sim defines what the cores ask of libuv,
# of ZeroMQ sockets, of clocks and of randomness, and the linker prefers those definitions to the ones in the libraries.
set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/sim_commit.c)
add_custom_target(sim_commit BYPRODUCTS ${commit_source} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR}
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=${commit_source} -P tools/cmake/commit.cmake)
# wp_client comes first: gateway/edge, which is not simulated, also exports names that begin with wp_connection.
wp_test_program(wardpost-sim SOURCES sim/*.c ${commit_source}
  LINK wp_bug wp_client wp_router wp_gateway wp_sim_store dep_raft dep_sodium dep_zmq dep_jansson)
wp_wrap(wardpost-sim wp_log_submit wp_state_commit wp_shard_apply wp_meta_group_apply wp_store_shard_wipe wp_state_install_commit
  wp_group_lease_ms wp_lease_held wp_leases_granted wp_shard_send wp_replica_start wp_replica_finish wp_stat_accepted wp_machine_ended
  wp_machine_outbox_add wp_stat_delivered wp_session_input)
wp_wrap(wardpost-sim wp_store_lag wp_throttle_rates wp_submits_throttle wp_submits_next)
wp_wrap(wardpost-sim wp_reactor_pump_writable wp_dispatch_refused wp_link_send)
wp_wrap(wardpost-sim wp_stat_hold wp_trace_add wp_notice_queue wp_roles_hand_over wp_stat_team_changed)
wp_wrap(wardpost-sim wp_machine_apply)
wp_wrap(wardpost-sim wp_state_put wp_state_insert wp_state_delete wp_state_delete_run wp_state_delete_range wp_state_install_add)
if(WP_BUG_TESTS)
  target_link_libraries(wardpost-sim PRIVATE wp_cluster_bugs wp_meta_bugs wp_machine_bugs wp_dispatch_bugs wp_router_bugs wp_gateway_bugs
    wp_sim_store_bugs)
  target_sources(wardpost-sim PRIVATE "$<FILTER:$<TARGET_OBJECTS:wp_storage_bugs>,EXCLUDE,/storage/rocks/>")
endif()

# Each commit: a hundred seeds, fewer under sanitizers.
set(sim_seeds 100)
if(WP_ASAN)
  set(sim_seeds 25)
elseif(WP_COVERAGE)
  set(sim_seeds 15) # not optimized
endif()
wp_test(test_sim COMMAND wardpost-sim --seed 1 --count ${sim_seeds} TIMEOUT 600) # seconds; minutes on a busy machine
# A removed router loses its disk once more before it is added again.
wp_test(test_sim_removed_router_emptied COMMAND wardpost-sim --seed 864100125 --seconds 20 --faults 1023)
# The same faults after the loss of a majority and the recovery.
math(EXPR recovery_seeds "${sim_seeds} / 2")
wp_test(test_sim_recovery COMMAND wardpost-sim --faults 3071 --seed 1 --count ${recovery_seeds} TIMEOUT 600)
wp_bug_test(test_sim_bug_86 86 COMMAND wardpost-sim --faults 3071 --seed 1 --count 40)
# The same over links that take one delivery at a time.
math(EXPR narrow_seeds "${sim_seeds} / 5")
wp_test(test_sim_narrow COMMAND wardpost-sim --faults 17407 --seed 1 --count ${narrow_seeds} TIMEOUT 600)
wp_bug_test(test_sim_bug_115 115 COMMAND wardpost-sim --faults 17407 --seed 1 --count 60)
# The same with on-call roles.
math(EXPR role_seeds "${sim_seeds} / 4")
wp_test(test_sim_roles COMMAND wardpost-sim --faults 525311 --seed 1 --count ${role_seeds} TIMEOUT 600)
foreach(bug RANGE 155 163)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults 525311 --seed 1 --count 100)
endforeach()
# The same with a hospital system that repeats its pages.
wp_test(test_sim_repeats COMMAND wardpost-sim --faults 263167 --seed 1 --count ${narrow_seeds} TIMEOUT 600)
foreach(bug 170 171 174 175)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults 263167 --seed 1 --count 60)
endforeach()
# The same while people start and change groups.
wp_test(test_sim_groups COMMAND wardpost-sim --faults 1049599 --seed 1 --count ${narrow_seeds} TIMEOUT 600)
foreach(bug 135 136 138)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults 1049599 --seed 1 --count 40)
endforeach()
# Roles, recall, repeats and groups at once. The ward's pages are then recalled and replaced too.
math(EXPR together_seeds "${sim_seeds} / 10")
wp_test(test_sim_together COMMAND wardpost-sim --faults 1967103 --seed 1 --count ${together_seeds} TIMEOUT 600)
# Test the tester: what the simulator finds within a few seeds it must go on finding. It stops at the first.
foreach(bug 10 11 13 16 17 22 30 33 37 40 42 43 45 46 56 57 58 71 80 81 88 89 90 91 101 102 105 125 186)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --seed 1 --count 40)
endforeach()
wp_bug_test(test_sim_bug_130 130 COMMAND wardpost-sim --seed 1 --count 40)
wp_bug_test(test_sim_bug_131 131 COMMAND wardpost-sim --seed 1 --count 40)
wp_bug_test(test_sim_bug_185 185 COMMAND wardpost-sim --seed 4 --count 100)
foreach(bug 110 111)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --seed 2 --count 80)
endforeach()
foreach(bug 120 121 122) # quiet messages and batches of receipts
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --seed 1 --count 40)
endforeach()
# These are rare, so the search begins at a seed that shows each.
wp_bug_test(test_sim_bug_85 85 COMMAND wardpost-sim --seed 63 --count 200 TIMEOUT 600)
wp_bug_test(test_sim_bug_36 36 COMMAND wardpost-sim --seed 41 --count 200 TIMEOUT 600)
wp_bug_test(test_sim_bug_126 126 COMMAND wardpost-sim --seed 1 --count 200 TIMEOUT 600)
# Senders take messages back, under the usual faults.
math(EXPR recall_seeds "${sim_seeds} / 3")
wp_test(test_sim_recall COMMAND wardpost-sim --faults 132095 --seed 1 --count ${recall_seeds} TIMEOUT 600)
foreach(bug 145 146 147 148 149 150)
  wp_bug_test(test_sim_bug_${bug} ${bug} COMMAND wardpost-sim --faults 132095 --seed 1 --count 200 TIMEOUT 600)
endforeach()
