wp_unit_tests(wp_meta wp_sim_store dep_raft)
target_link_libraries(test_meta_machine PRIVATE wp_router)
target_link_libraries(test_cluster_start PRIVATE wp_support_storage)

wp_wrap(test_cluster_library raft_step)
wp_wrap(test_cluster_sim wp_log_submit)
wp_with_bugs(test_cluster_sim wp_cluster wp_storage wp_sim_store)
foreach(bug SNAPSHOT_LACKS_MEMBERSHIP VOTE_NOT_STORED APPLY_BEFORE_COMMIT COMMIT_INDEX_GOES_BACK OLD_WRITE_COMPLETES_NEW
    DURABLE_BEFORE_SYNC APPLY_BEFORE_DURABLE HARD_STATE_NOT_AWAITED CONFIGURATION_INSIDE_BATCH STALE_REJECTION_TRUSTED
    SOLE_VOTER_KEEPS_TERM LEASE_FROM_RECEIPT VOTE_AFTER_LOSS)
  wp_bug_test(test_cluster_bug_${bug} ${bug} PASSES COMMAND test_cluster_sim_bugs --expect-breach)
endforeach()

wp_fuzz(raft LINK wp_cluster)

wp_with_bugs(test_meta_machine wp_meta)
wp_bug_test(test_meta_machine_bug_OLD_GATEWAY_LIST_WINS OLD_GATEWAY_LIST_WINS COMMAND test_meta_machine_bugs)
