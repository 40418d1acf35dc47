# What `make install` puts where, below the prefix: bin/, lib/wardpost/, lib/systemd/, lib/sysusers.d/, lib/tmpfiles.d/,
# share/man/, share/bash-completion/ and share/doc/wardpost/. Nothing is ever written into /etc: a configuration belongs to the machine.
set(WP_PROGRAMS wardpost-router wardpost-gateway wardpost-bridge wardpostctl wardpost wardpost-bench wardpost-check)
set(WP_DOC_FOLDER share/doc/wardpost)
install(TARGETS ${WP_PROGRAMS} RUNTIME DESTINATION bin)
install(TARGETS wardpost-call RUNTIME DESTINATION lib/wardpost)
install(DIRECTORY ${CMAKE_BINARY_DIR}/lib/wardpost/audio DESTINATION lib/wardpost)

# The units name the programs by their full path, and the prefix is known only now. Written straight to their place:
# two installations at a time from one build do not meet.
install(CODE "
  set(WP_BINDIR \"\${CMAKE_INSTALL_PREFIX}/bin\")
  set(WP_DOCDIR \"\${CMAKE_INSTALL_PREFIX}/${WP_DOC_FOLDER}\")
  foreach(role router gateway bridge journal@ console sign-in clock-wait backup archive directory schedules agent)
    set(manager system)
    if(role STREQUAL agent)
      set(manager user)
    endif()
    set(unit \"lib/systemd/\${manager}/wardpost-\${role}.service\")
    message(STATUS \"Installing: \$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/\${unit}\")
    configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/systemd/wardpost-\${role}.service.in\"
      \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/\${unit}\" @ONLY NO_SOURCE_PERMISSIONS)
  endforeach()
  configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/relay.in\" \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/share/wardpost/relay\" @ONLY
    FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)")
install(FILES systemd/wardpost-backup.timer systemd/wardpost-directory.timer systemd/wardpost-schedules.timer
  systemd/wardpost-archive.timer DESTINATION lib/systemd/system)
install(DIRECTORY ansible DESTINATION share/wardpost PATTERN __pycache__ EXCLUDE)
install(PROGRAMS wardpost-journal DESTINATION bin)
install(FILES examples/nginx-console.conf examples/apache-sign-in.conf DESTINATION ${WP_DOC_FOLDER}/examples)
# The playbook reads these copies, because a machine may be set up to omit documentation.
install(FILES examples/nginx-console.conf examples/apache-sign-in.conf examples/wardpost-console.cil DESTINATION share/wardpost)
install(FILES systemd/wardpost.sysusers.conf DESTINATION lib/sysusers.d RENAME wardpost.conf)
install(FILES systemd/wardpost.tmpfiles.conf DESTINATION lib/tmpfiles.d RENAME wardpost.conf)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/build/web/ DESTINATION share/wardpost/web OPTIONAL)
install(FILES examples/inventory.yaml examples/router.yaml examples/gateway.yaml examples/bridge.yaml DESTINATION ${WP_DOC_FOLDER}/examples)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/build/manual/ DESTINATION ${WP_DOC_FOLDER} OPTIONAL)
install(DIRECTORY ${CMAKE_SOURCE_DIR}/build/console/ DESTINATION share/wardpost/console OPTIONAL)
install(FILES examples/haproxy.cfg DESTINATION ${WP_DOC_FOLDER}/examples)
install(FILES prometheus/alert-rules.yml prometheus/alertmanager.yml prometheus/prometheus.yml
  DESTINATION share/wardpost/prometheus)
install(FILES grafana/wardpost.json DESTINATION share/wardpost/grafana)

# Manual pages and completion are what the programs say with --help.
set(WP_MANUALS ${CMAKE_CURRENT_BINARY_DIR}/manuals)
add_custom_command(OUTPUT ${WP_MANUALS}/done
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tools/manuals.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${WP_MANUALS} ${PROJECT_VERSION}
  COMMAND ${CMAKE_COMMAND} -E touch ${WP_MANUALS}/done
  DEPENDS ${CMAKE_SOURCE_DIR}/tools/manuals.py ${CMAKE_CURRENT_SOURCE_DIR}/wardpost-journal ${WP_PROGRAMS})
add_custom_target(manuals ALL DEPENDS ${WP_MANUALS}/done)
add_custom_target(programs DEPENDS ${WP_PROGRAMS} wardpost_shared manuals)
install(DIRECTORY ${WP_MANUALS}/man1 ${WP_MANUALS}/man8 DESTINATION share/man)
install(DIRECTORY ${WP_MANUALS}/completions DESTINATION share/bash-completion)
