wp_unit_test(test_agent_talk SOURCES unit/client/test_agent_talk.c LINK wp_agent)
wp_unit_test(test_agent_home SOURCES unit/client/test_agent_home.c LINK wp_agent dep_sodium)
wp_unit_test(test_agent_lease SOURCES unit/client/test_agent_lease.c LINK wp_agent)
wp_unit_test(test_agent_alert SOURCES unit/client/test_agent_alert.c LINK wp_agent)
wp_unit_test(test_agent_network SOURCES unit/client/test_agent_network.c LINK wp_agent)
wp_unit_test(test_agent_store SOURCES unit/client/test_agent_store.c
  LINK wp_agent dep_sodium dep_sqlite)
wp_unit_test(test_agent_run SOURCES unit/client/test_agent_run.c
  LINK wp_agent wp_secure dep_sodium)
foreach(test core hostile order kill load team)
  wp_unit_test(test_agent_${test} SOURCES unit/client/test_agent_${test}.c
    unit/client/agent_rig.c LINK wp_agent dep_sodium)
endforeach()
