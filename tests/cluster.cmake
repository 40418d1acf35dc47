wp_unit_tests(wp_meta wp_sim_store dep_raft)
target_link_libraries(test_meta_machine PRIVATE wp_router)

wp_wrap(test_cluster_sim wp_log_submit)
wp_with_bugs(test_cluster_sim wp_cluster wp_storage wp_sim_store)
foreach(bug 4 10 11 12 13 14 15 16 17 18 19 20 21)
  wp_bug_test(test_cluster_bug_${bug} ${bug} PASSES COMMAND test_cluster_sim_bugs --expect-breach)
endforeach()

wp_fuzz(raft LINK wp_cluster)

# 69: an older gateway list replaces a newer one.
wp_with_bugs(test_meta_machine wp_meta)
wp_bug_test(test_meta_machine_bug_69 69 COMMAND test_meta_machine_bugs)
