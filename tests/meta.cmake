# The meta group: its state machine, the planner and the step that follows from what is wanted.
wp_unit_test(test_meta_machine SOURCES unit/cluster/test_meta_machine.c unit/cluster/meta_fixture.c LINK wp_router wp_storage wp_proto)
wp_unit_test(test_meta_plan SOURCES unit/cluster/test_meta_plan.c unit/cluster/meta_fixture.c LINK wp_meta wp_storage wp_proto)
wp_unit_test(test_meta_reconcile SOURCES unit/cluster/test_meta_reconcile.c LINK wp_meta wp_proto)
wp_unit_test(test_router_policy SOURCES unit/router/test_router_policy.c LINK wp_router)
wp_unit_test(test_router_allow SOURCES unit/router/test_router_allow.c LINK wp_router)
