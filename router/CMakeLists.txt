# Two targets: wp_machine is the replicated state machine (no socket, no RocksDB, no Raft); wp_router, where it
# exists, is everything around it.
set(machine_links dep_sodium)
if(TARGET wp_storage)
  list(APPEND machine_links wp_storage)
endif()
set(WP_MACHINE_SOURCES machine.c machine_submit.c machine_users.c machine_cursors.c machine_holding.c
  machine_receipt.c machine_team.c machine_ahead.c machine_body.c machine_outbox.c machine_limits.c
  machine_enrol.c machine_prekeys.c machine_sealing.c machine_audit.c machine_rules.c machine_share.c
  machine_flush.c machine_load.c machine_read.c machine_hash.c
  keys.c names.c mailbox.c expiry.c seen.c stream.c intern.c outbox.c bodies.c)
wp_library(wp_machine SOURCES ${WP_MACHINE_SOURCES}
  PUBLIC wp_base wp_proto LINK ${machine_links})

# Delivery: soft state beside the machine, as pure as it (no socket, no clock).
wp_library(wp_dispatch SOURCES dispatch.c dispatch_pump.c dispatch_cursors.c dispatch_cache.c dispatch_map.c
  dispatch_wire.c
  PUBLIC wp_base wp_proto)

# The meta group: its state machine, the roster, and what follows from it; as pure as the machine.
wp_library(wp_meta SOURCES meta.c meta_apply.c meta_store.c roster.c plan.c reconcile.c policy.c
  PUBLIC wp_base wp_proto wp_cluster LINK ${machine_links})

# Shares of persons' devices.
wp_library(wp_vault SOURCES vault.c PUBLIC wp_base LINK wp_dispatch wp_storage dep_sodium)

# The rest of the router: reactors, the operator's requests, the program.
wp_library(wp_router SOURCES allow.c reactor_meta.c reactor_watch.c reactor_form.c reactor_replica.c reactor_reconcile.c
  reactor.c reactor_life.c reactor_link.c reactor_peer.c reactor_router.c reactor_propose.c reactor_look.c reactor_report.c reactor_clock.c reactor_lead.c reactor_overview.c reactor_gauges.c overview.c reactor_map.c snapshot_source.c snapshot_pull.c snapshot_replace.c
  reactor_frames.c reactor_attach.c reactor_ask.c reactor_plain.c reactor_share.c reactor_vault.c reactor_lock.c reactor_refusals.c refusals.c reactor_shard.c reactor_apply.c reactor_read.c catch_up.c reactor_outbox.c route.c reactor_many.c roster_form.c roster_change.c self.c
  admin.c admin_status.c admin_read.c admin_write.c admin_wipe.c admin_device.c admin_team.c admin_cluster.c admin_digest.c admin_look.c admin_audit.c admin_record.c admin_heads.c heads.c admin_rules.c admin_meta.c admin_nodes.c admin_policy.c identity.c data_directory.c memory.c
  PUBLIC wp_machine wp_dispatch wp_vault wp_meta wp_cluster wp_storage wp_node wp_secure dep_uv LINK dep_sodium dep_jansson)
wp_program(wardpost-router WHOLE SOURCES main.c LINK wp_router dep_sodium)
if(TARGET wp_storage)
  wp_program(wp-bench-machine SOURCES bench_machine.c LINK wp_machine wp_storage wp_proto)
endif()
