/* The one table of metrics. Names carry the unit last; counters end in _total. */
#ifndef WP_BASE_METRIC_TABLE_H
#define WP_BASE_METRIC_TABLE_H

/* X(id, kind, program, name, help) */
#define WP_METRIC_TABLE(X)                                                                                   \
    X(UP, gauge, "all", "wardpost_up", "1 while the process is serving")                                     \
    X(SUBMITS, counter, "router", "wardpost_router_submits_total", "submits received from gateways")         \
    X(ACCEPTED, counter, "router", "wardpost_router_accepted_total",                                         \
        "messages accepted (synced and applied)")                                                            \
    X(REFUSED, counter, "router", "wardpost_router_refused_total", "submits refused with an error")          \
    X(DUPLICATES, counter, "router", "wardpost_router_duplicates_total", "submits recognized as duplicates") \
    X(DELIVERIES, counter, "router", "wardpost_router_deliveries_total", "deliveries sent to gateways")      \
    X(REDELIVERIES, counter, "router", "wardpost_router_redeliveries_total", "deliveries with DUP")          \
    X(DELIVERED, counter, "router", "wardpost_router_delivered_total",                                       \
        "deliveries acknowledged by a device")                                                               \
    X(EXPIRED, counter, "router", "wardpost_router_expired_total", "messages that expired undelivered")      \
    X(STAT_DEADLINES, counter, "router", "wardpost_router_stat_deadlines_missed_total",                      \
        "STAT messages that became overdue, by their deadline or because nobody could answer")               \
    X(BACKUP_TIME, gauge, "router", "wardpost_router_backup_last_success_timestamp_seconds",                 \
        "Unix time at which the cluster's last complete backup began; 0 if there has been none")             \
    X(ARCHIVE_TIME, gauge, "router", "wardpost_router_archive_last_success_timestamp_seconds",               \
        "Unix time at which this router last updated its archive; 0 if it never has")                        \
    X(SYNC_TIME, gauge, "router", "wardpost_router_directory_sync_last_success_timestamp_seconds",           \
        "Unix time of the last successful directory sync; 0 if there has been none")                         \
    X(SYNC_FAILED, gauge, "router", "wardpost_router_directory_sync_failed",                                 \
        "1 if the last directory sync failed or was refused")                                                \
    X(SYNC_PROBLEMS, gauge, "router", "wardpost_router_directory_sync_problems",                             \
        "accounts and groups that the last successful directory sync had to skip")                           \
    X(STAT_OVERDUE, gauge, "router", "wardpost_router_stat_overdue",                                         \
        "overdue STAT messages that are still open, in the shards that this router leads")                   \
    X(STAT_OLDEST, gauge, "router", "wardpost_router_stat_unacknowledged_oldest_seconds",                    \
        "age of the oldest open STAT, in those shards")                                                      \
    X(STAT_FORGOTTEN, counter, "router", "wardpost_router_stat_forgotten_total",                             \
        "unacknowledged STAT messages that are no longer tracked because the trace was full")                \
    X(LAST_RESORT_LOST, gauge, "router", "wardpost_router_last_resort_lost",                                 \
        "1 if the policy default_cover names nobody with a usable device; only one router reports it")       \
    X(UPGRADE_OVERDUE, gauge, "router", "wardpost_router_upgrade_overdue",                                   \
        "1 if an old server or device has kept the feature level from rising for two days")                  \
    X(LAST_RESORT_UNREACHED, counter, "router", "wardpost_router_last_resort_unreached_total",               \
        "overdue STAT messages that found nobody at the last resort, or at the end of their chain")          \
    X(PAGES_RETURNED, counter, "router", "wardpost_router_pages_returned_total",                             \
        "pages below STAT that reached nobody at all")                                                       \
    X(TRACE_RECORDS, gauge, "router", "wardpost_router_trace_records",                                       \
        "trace records of the fullest shard that this router leads")                                         \
    X(TRACE_RECORDS_OPEN, gauge, "router", "wardpost_router_trace_records_open",                             \
        "the same for the records of open pages alone, which cannot be dropped without harm")                \
    X(TRACE_RECORDS_MAX, gauge, "router", "wardpost_router_trace_records_max",                               \
        "trace records that a shard can keep; 0 if this router leads none")                                  \
    X(TEAMS_UNSTAFFED, gauge, "router", "wardpost_router_teams_unstaffed",                                   \
        "teams that have lost their last person, in the shards that this router leads")                      \
    X(ROLES_VACANT, gauge, "router", "wardpost_router_roles_vacant",                                         \
        "roles without a holder, in the shards that this router leads")                                      \
    X(SCHEDULES_STALE, gauge, "router", "wardpost_router_schedule_sync_stale",                               \
        "1 if the feeds of schedules have not all been imported for two hours, or never")                    \
    X(ROLES_GAP, gauge, "router", "wardpost_router_roles_gap_ahead",                                         \
        "roles whose schedule will soon have a gap or end, in those shards")                                 \
    X(ROLES_UNREACHABLE, gauge, "router", "wardpost_router_roles_unreachable",                               \
        "roles whose holder has no usable device, in those shards")                                          \
    X(HELD_BYTES, gauge, "router", "wardpost_router_stat_held_bytes",                                        \
        "encrypted text and key parts that are kept for later steps of open STAT messages")                  \
    X(SET_ASIDE, counter, "router", "wardpost_router_set_aside_total",                                       \
        "messages skipped for a device after 5 attempts")                                                    \
    X(QUEUED, gauge, "router", "wardpost_router_queued_messages", "queued messages")                         \
    X(QUEUED_BYTES, gauge, "router", "wardpost_router_queued_bytes", "bytes of queued messages")             \
    X(DELIVERIES_GATHERED, counter, "router", "wardpost_router_deliveries_gathered_total",                   \
        "team catch-up deliveries that shared a frame")                                                      \
    X(DELIVERY_LAG, gauge, "router", "wardpost_router_delivery_lag_percent",                                 \
        "how far connected team members are behind; above 0, routine team messages are throttled")           \
    X(STARVED, gauge, "router", "wardpost_router_devices_behind",                                            \
        "connected devices that have had unsent messages for 30 s without a break")                          \
    X(RINGS_UNSERVED, gauge, "router", "wardpost_router_ring_targets_unserved",                              \
        "telephone numbers and text targets of the shards led here that no bridge can serve")                \
    X(ATTACHED, gauge, "router", "wardpost_router_attached_devices", "connected devices")                    \
    X(LOG_SYNCS, counter, "router", "wardpost_router_log_syncs_total", "synced log writes")                  \
    X(LOG_BYTES, counter, "router", "wardpost_router_log_bytes_total", "bytes written to the log")           \
    X(LOG_ENTRIES, counter, "router", "wardpost_router_log_entries_total", "log entries written")            \
    X(BRAKED, counter, "router", "wardpost_router_braked_microseconds_total",                                \
        "time spent throttling writes")                                                                      \
    X(STORAGE_LAG, gauge, "router", "wardpost_router_storage_lag_percent",                                   \
        "how far writing state is behind; above 0, routine traffic is throttled")                            \
    X(BLOB_BYTES, gauge, "router", "wardpost_router_blob_bytes", "size of the files of message bodies")      \
    X(RECLAIMS, counter, "router", "wardpost_router_reclaims_total",                                         \
        "passes that reclaimed the space of deleted messages")                                               \
    X(DISK_FREE, gauge, "router", "wardpost_router_disk_free_bytes", "free space on the data disk")          \
    X(DISK_RESERVE, gauge, "router", "wardpost_router_disk_reserve_bytes",                                   \
        "free space below which the disk counts as full")                                                    \
    X(DISK_FULL, gauge, "router", "wardpost_router_disk_reserve_reached", "1 while the disk counts as full") \
    X(DISK_STALLED, gauge, "router", "wardpost_router_disk_stalled",                                         \
        "1 during a log write over 5 s, and for a minute after")                                             \
    X(MEMORY_FULL, gauge, "router", "wardpost_router_memory_bound_reached",                                  \
        "1 while the memory limit blocks submits")                                                           \
    X(CORRUPT, counter, "router", "wardpost_router_corrupt_records_total",                                   \
        "records that failed their checksum")                                                                \
    X(DIGESTS_COMPARED, counter, "router", "wardpost_router_digests_compared_total",                         \
        "digests of another replica's writes that were compared with this router's")                         \
    X(DIGESTS_DIFFERED, counter, "router", "wardpost_router_digests_differed_total",                         \
        "those that differed, which means that two replicas have diverged")                                  \
    X(SEEN_WINDOW, gauge, "router", "wardpost_router_seen_window_min_seconds",                               \
        "shortest deduplication window of any shard")                                                        \
    X(KICKS, counter, "router", "wardpost_router_kicks_total",                                               \
        "sessions closed by takeover, timeout or removal")                                                   \
    X(ACKS_IGNORED, counter, "router", "wardpost_router_acks_ignored_total",                                 \
        "acknowledgements for unknown sessions or positions")                                                \
    X(CATCH_UP_READS, counter, "router", "wardpost_router_catch_up_reads_total",                             \
        "storage reads of queued messages")                                                                  \
    X(FABRIC_REFUSED, counter, "all", "wardpost_fabric_refused_total", "fabric peers or frames refused")     \
    X(FABRIC_MESSAGES, counter, "all", "wardpost_fabric_messages_total", "ZeroMQ messages sent")             \
    X(FABRIC_FRAMES, counter, "all", "wardpost_fabric_frames_total", "fabric frames sent")                   \
    X(CLOCK_OFF, gauge, "router", "wardpost_router_clock_off",                                               \
        "1 while the clock is over 500 ms from the cluster median")                                          \
    X(TIME_OFF, gauge, "router", "wardpost_router_time_off_seconds",                                         \
        "how far the cluster's time is from the routers' clocks; 0 within 10 s")                             \
    X(NODE_FORGOTTEN, gauge, "router", "wardpost_node_forgotten",                                            \
        "routers that lost data and are not yet rebuilt")                                                    \
    X(LEADS, gauge, "router", "wardpost_router_shards_led", "shards that this router leads")                 \
    X(PREFERRED_LEADER, gauge, "router", "wardpost_router_preferred_leader",                                 \
        "1 on the active router with the lowest number")                                                     \
    X(LEADERLESS, gauge, "router", "wardpost_router_shards_without_leader",                                  \
        "local shards with no known leader")                                                                 \
    X(BEHIND, gauge, "router", "wardpost_router_replicas_behind",                                            \
        "followers unreachable or over 1,000 entries behind")                                                \
    X(UNDER_REPLICATED, gauge, "router", "wardpost_router_shards_under_replicated",                          \
        "shards placed on fewer routers than the replication factor")                                        \
    X(LANES_REFUSED, gauge, "router", "wardpost_router_lanes_refused",                                       \
        "what a shard led here refuses: 1 is routine, 2 also urgent, and 3 also STAT")                       \
    X(BRIDGES_MISSING, gauge, "router", "wardpost_router_bridges_disconnected",                              \
        "bridges that have not been connected to the cluster for 30 s, for some or all lanes")               \
    X(GATEWAYS_DOWN, gauge, "router", "wardpost_router_gateways_disconnected",                               \
        "admitted gateways that have not been connected to this router for 10 s")                            \
    X(CONTACTS_OUTDATED, gauge, "router", "wardpost_router_contacts_outdated",                               \
        "1 if cluster.routers lists none of the other current routers")                                      \
    X(NODE_EMPTIED, gauge, "router", "wardpost_node_emptied",                                                \
        "routers that run without their data and are not being rebuilt")                                     \
    X(FORMING, gauge, "router", "wardpost_router_forming",                                                   \
        "1 while this router has no data and hears no router that has")                                      \
    X(DEVICES_HELD, gauge, "router", "wardpost_router_devices_held",                                         \
        "devices held since a restore or recovery, in shards led here")                                      \
    X(SHARES_LOST, gauge, "router", "wardpost_router_shares_lost",                                           \
        "devices whose PIN no longer works because their key share is lost, in shards led here")             \
    X(SET_ASIDE_DIRECTORY, gauge, "router", "wardpost_router_data_set_aside",                                \
        "1 if damaged data was moved aside at startup")                                                      \
    X(SNAPSHOT_OFFERS, counter, "router", "wardpost_router_snapshot_offers_total",                           \
        "snapshots offered to lagging replicas")                                                             \
    X(SNAPSHOT_BYTES_SENT, counter, "router", "wardpost_router_snapshot_sent_bytes_total",                   \
        "snapshot bytes sent")                                                                               \
    X(SNAPSHOT_BYTES_TAKEN, counter, "router", "wardpost_router_snapshot_taken_bytes_total",                 \
        "snapshot bytes received")                                                                           \
    X(SNAPSHOTS_INSTALLED, counter, "router", "wardpost_router_snapshots_installed_total",                   \
        "snapshots installed")                                                                               \
    X(SNAPSHOTS_FAILED, counter, "router", "wardpost_router_snapshots_failed_total",                         \
        "snapshots started but not installed")                                                               \
    X(SNAPSHOT_PULLING, gauge, "router", "wardpost_router_snapshot_pulling", "1 while receiving a snapshot") \
    X(PEER_DROPPED, counter, "router", "wardpost_router_peer_frames_dropped_total",                          \
        "outgoing frames dropped on router links")                                                           \
    X(PEER_REFUSED, counter, "router", "wardpost_router_peer_frames_refused_total",                          \
        "frames from other routers rejected")                                                                \
    X(HEADS, counter, "router", "wardpost_router_audit_heads_total", "signed audit heads written")           \
    X(HEADS_FAILED, counter, "router", "wardpost_router_audit_heads_failed_total",                           \
        "failed writes of audit heads")                                                                      \
    X(COLLECTOR_TIME, gauge, "router", "wardpost_router_journal_collected_timestamp_seconds",                \
        "Unix time at which the journal's collector was last connected or admitted; 0 without one")          \
    X(OUTBOX_BYTES, gauge, "router", "wardpost_router_outbox_bytes",                                         \
        "team messages and receipts pending for other shards")                                               \
    X(RECEIPTS, gauge, "router", "wardpost_router_receipts", "receipts queued for senders")                  \
    X(RECEIPTS_DROPPED, counter, "router", "wardpost_router_receipts_dropped_total",                         \
        "receipts dropped by a full outbox")                                                                 \
    X(RECEIPTS_DISPLACED, counter, "router", "wardpost_router_receipts_displaced_total",                     \
        "receipts evicted at the limit of 10,000 per sender")                                                \
    X(CHANGES_DROPPED, counter, "router", "wardpost_router_page_changes_dropped_total",                      \
        "pages forgotten before their sender had confirmed all changes")                                     \
    X(REPEAT_KEYS_REUSED, counter, "router", "wardpost_router_repeat_keys_reused_total",                     \
        "pages accepted as new because their repeat key came with other content")                            \
    X(SENDERS_SILENT, gauge, "router", "wardpost_router_senders_silent",                                     \
        "watched integrations that have been silent for too long, in shards led here")                       \
    X(RECEIPTS_OLD, counter, "router", "wardpost_router_receipts_old_total",                                 \
        "receipts uncollected after 30 days")                                                                \
    X(COPIES_REFUSED, counter, "router", "wardpost_router_copies_refused_total",                             \
        "team copies refused: unknown user or full mailbox")                                                 \
    X(COPIES_EXPIRED, counter, "router", "wardpost_router_copies_expired_total",                             \
        "team copies that expired between shards")                                                           \
    X(MESSAGES_TRIMMED, counter, "router", "wardpost_router_messages_trimmed_total",                         \
        "messages dropped for a lagging device after another received them")                                 \
    X(HISTORY_DROPPED, counter, "router", "wardpost_router_history_dropped_total",                           \
        "delivered messages and receipts that left the history early, for lack of disk or memory")           \
    X(IDLE_DEVICES, counter, "router", "wardpost_router_idle_devices_total", "idle-device warnings issued")  \
    X(ATTACH_CREDENTIALS, counter, "router", "wardpost_router_attaches_refused_credentials_total",           \
        "connections refused: invalid credentials")                                                          \
    X(ATTACH_CLOCK, counter, "router", "wardpost_router_attaches_refused_clock_total",                       \
        "connections refused: wrong device clock")                                                           \
    X(ATTACH_LOCKED, counter, "router", "wardpost_router_attaches_refused_locked_total",                     \
        "connections refused: device locked")                                                                \
    X(ATTACH_LINK, counter, "router", "wardpost_router_attaches_refused_link_total",                         \
        "connections refused: enrolment link used or expired")                                               \
    X(ATTACH_VERSION, counter, "router", "wardpost_router_attaches_refused_version_total",                   \
        "connections refused: client too old for the feature level")                                         \
    X(STALE_DEVICES, counter, "router", "wardpost_router_stale_devices_total",                               \
        "messages refused: encrypted for an outdated device list")                                           \
    X(PLAIN_INTEGRATIONS, counter, "router", "wardpost_router_plain_integrations_total",                     \
        "unencrypted messages between integrations")                                                         \
    X(DIRECT_CHANNELS, counter, "router", "wardpost_router_direct_channels_total",                           \
        "direct channels opened, as reported by devices")                                                    \
    X(DIRECT_WON, counter, "router", "wardpost_router_direct_copies_won_total",                              \
        "direct copies that arrived before the routed one, as reported by devices")                          \
    X(DIRECT_LOST, counter, "router", "wardpost_router_direct_copies_lost_total",                            \
        "direct copies of messages that had already arrived, as reported by devices")                        \
    X(ONE_TIME_LACKING, counter, "router", "wardpost_router_one_time_keys_lacking_total",                    \
        "sessions started without a one-time key")                                                           \
    X(CONNECTIONS, gauge, "gateway", "wardpost_gateway_connections", "open device connections")              \
    X(CONNECTIONS_MAX, gauge, "gateway", "wardpost_gateway_connections_max", "limit of device connections")  \
    X(PROXY_REFUSED, counter, "gateway", "wardpost_gateway_proxy_headers_refused_total",                     \
        "load balancer connections closed for a missing or malformed PROXY header")                          \
    X(CONNECTIONS_TOTAL, counter, "gateway", "wardpost_gateway_connections_total",                           \
        "device connections accepted")                                                                       \
    X(CONNECTIONS_ABANDONED, counter, "gateway", "wardpost_gateway_connections_abandoned_total",             \
        "TLS connections closed while waiting for a handshake")                                              \
    X(WRITES_TOGETHER, counter, "gateway", "wardpost_gateway_writes_together_total",                         \
        "device writes shared with the writer threads")                                                      \
    X(CERTIFICATE_EXPIRES, gauge, "gateway", "wardpost_gateway_certificate_expires_timestamp_seconds",       \
        "Earliest expiry in the TLS chain, in Unix time; 0 if none")                                         \
    X(CERTIFICATE_REFUSED, gauge, "gateway", "wardpost_gateway_certificate_refused",                         \
        "1 if the certificate files, which a restart uses, failed their last check")                         \
    X(CA_EXPIRES, gauge, "all", "wardpost_trusted_ca_expires_timestamp_seconds",                             \
        "Unix time from which tls.client_ca or gateways.ca has no valid certificate; 0 if neither is set")   \
    X(CONNECTIONS_REFUSED, counter, "gateway", "wardpost_gateway_connections_refused_total",                 \
        "device connections refused before a session")                                                       \
    X(AUTH_FAILURES, counter, "gateway", "wardpost_gateway_auth_failures_total", "failed authentications")   \
    X(PUBLISHES, counter, "gateway", "wardpost_gateway_publishes_total", "PUBLISH packets from devices")     \
    X(PUBLISHES_REFUSED, counter, "gateway", "wardpost_gateway_publishes_refused_total",                     \
        "PUBLISH packets refused")                                                                           \
    X(PAGES, counter, "gateway", "wardpost_gateway_pages_total",                                             \
        "pages accepted at wp/v1/page, without repeats")                                                     \
    X(PAGES_FALLBACK, counter, "gateway", "wardpost_gateway_pages_fallback_total",                           \
        "those of them that went to the fallback")                                                           \
    X(PAGES_REPEATED, counter, "gateway", "wardpost_gateway_pages_repeated_total",                           \
        "pages recognised as repeats")                                                                       \
    X(PAGES_UNROUTED, counter, "gateway", "wardpost_gateway_pages_unrouted_total",                           \
        "pages refused because no candidate or fallback could take them")                                    \
    X(QOS0_REFUSED, counter, "gateway", "wardpost_gateway_qos0_refused_total",                               \
        "connections closed for a QoS 0 publish")                                                            \
    X(GATEWAY_DELIVERIES, counter, "gateway", "wardpost_gateway_deliveries_total",                           \
        "PUBLISH packets sent to devices")                                                                   \
    X(PROTOCOL_ERRORS, counter, "gateway", "wardpost_gateway_protocol_errors_total",                         \
        "connections closed for invalid packets")                                                            \
    X(TAKEOVERS, counter, "gateway", "wardpost_gateway_takeovers_total",                                     \
        "connections replaced by a newer one")                                                               \
    X(KEEP_ALIVE_TIMEOUTS, counter, "gateway", "wardpost_gateway_keep_alive_timeouts_total",                 \
        "connections closed by keep-alive timeout")                                                          \
    X(GATEWAY_SHARDS, gauge, "gateway", "wardpost_gateway_shards", "shards of the cluster; 0 until known")   \
    X(ROUTERS_UP, gauge, "gateway", "wardpost_gateway_router_links_up", "working connections to routers")    \
    X(ROUTERS_UNSAVED, gauge, "gateway", "wardpost_gateway_routers_unsaved",                                 \
        "1 while the list of routers cannot be saved in the state directory")                                \
    X(LEASES, gauge, "gateway", "wardpost_gateway_leases_held", "shards with a valid delivery lease")        \
    X(DELIVERIES_HELD, counter, "gateway", "wardpost_gateway_deliveries_held_total",                         \
        "deliveries that waited for a lease")                                                                \
    X(SENT_AWAY, counter, "gateway", "wardpost_gateway_devices_sent_away_total",                             \
        "connections closed for lack of a lease")                                                            \
    X(STALE_FRAMES, counter, "gateway", "wardpost_gateway_stale_frames_total",                               \
        "frames ignored from former leaders")                                                                \
    X(PUSH_TAKEN, counter, "gateway", "wardpost_gateway_push_taken_total",                                   \
        "wake-ups that a push service accepted")                                                             \
    X(PUSH_GONE, counter, "gateway", "wardpost_gateway_push_gone_total",                                     \
        "wake-ups for a cancelled subscription")                                                             \
    X(PUSH_REFUSED, counter, "gateway", "wardpost_gateway_push_refused_total",                               \
        "wake-ups refused permanently")                                                                      \
    X(PUSH_FAILED, counter, "gateway", "wardpost_gateway_push_failed_total",                                 \
        "wake-up attempts with no response, or status 408, 429 or 5xx")                                      \
    X(PUSH_DEFERRED, counter, "gateway", "wardpost_gateway_push_deferred_total",                             \
        "wake-ups postponed because too many requests were open")                                            \
    X(PUSH_OPEN, gauge, "gateway", "wardpost_gateway_push_open",                                             \
        "open requests to push services")                                                                    \
    X(BACKPRESSURE, counter, "gateway", "wardpost_gateway_backpressure_total",                               \
        "device reads paused by flow control")                                                               \
    X(THROTTLED, gauge, "gateway", "wardpost_gateway_shards_throttled",                                      \
        "shards whose leader limits routine submits")                                                        \
    X(UNDELIVERABLE, counter, "gateway", "wardpost_gateway_undeliverable_total",                             \
        "deliveries not sent to a connected device and left queued")                                         \
    X(BRIDGE_ACCEPTED, counter, "bridge", "wardpost_bridge_accepted_total",                                  \
        "pages and cancellations that the cluster committed, including repeats")                             \
    X(BRIDGE_REPEATS, counter, "bridge", "wardpost_bridge_repeats_total",                                    \
        "accepted pages that the cluster recognised as repeats")                                             \
    X(BRIDGE_REFUSED, counter, "bridge", "wardpost_bridge_refused_total",                                    \
        "pages refused permanently, such as for an unknown recipient")                                       \
    X(BRIDGE_DEFERRED, counter, "bridge", "wardpost_bridge_deferred_total",                                  \
        "pages that the sender must repeat, because of an outage or a limit")                                \
    X(BRIDGE_IGNORED, counter, "bridge", "wardpost_bridge_ignored_total",                                    \
        "messages acknowledged without a page, such as ADT and keep-alives")                                 \
    X(BRIDGE_TEST_DATA, counter, "bridge", "wardpost_bridge_test_data_total",                                \
        "HL7 messages ignored because they are marked as test data")                                         \
    X(BRIDGE_UNKNOWN_FLAGS, counter, "bridge", "wardpost_bridge_hl7_unknown_flags_total",                    \
        "HL7 messages with a flag that neither HL7's table nor a rule knows")                                \
    X(BRIDGE_MALFORMED, counter, "bridge", "wardpost_bridge_malformed_total",                                \
        "messages refused because they are unreadable, unsupported or too large")                            \
    X(BRIDGE_WARNINGS, counter, "bridge", "wardpost_bridge_warnings_total",                                  \
        "parts of messages that were not understood, and did not stop the page")                             \
    X(BRIDGE_SHORTENED, counter, "bridge", "wardpost_bridge_shortened_total",                                \
        "pages whose text was cut or whose attachments were dropped")                                        \
    X(BRIDGE_DENIED, counter, "bridge", "wardpost_bridge_denied_total",                                      \
        "requests and connections that matched no sender's credentials or addresses")                        \
    X(BRIDGE_HTTP, counter, "bridge", "wardpost_bridge_http_messages_total",                                 \
        "JSON messages and Alertmanager alerts received")                                                    \
    X(BRIDGE_HL7, counter, "bridge", "wardpost_bridge_hl7_messages_total",                                   \
        "HL7 messages received")                                                                             \
    X(BRIDGE_WCTP, counter, "bridge", "wardpost_bridge_wctp_messages_total",                                 \
        "WCTP operations received")                                                                          \
    X(BRIDGE_SMTP, counter, "bridge", "wardpost_bridge_smtp_messages_total",                                 \
        "mails received")                                                                                    \
    X(BRIDGE_PENDING, gauge, "bridge", "wardpost_bridge_pending",                                            \
        "pages that wait for the cluster's answer")                                                          \
    X(BRIDGE_LINKS_DOWN, gauge, "bridge", "wardpost_bridge_gateway_links_down",                              \
        "connections to gateways that are not working; each sender has two")                                 \
    X(BRIDGE_CONNECTIONS, gauge, "bridge", "wardpost_bridge_connections",                                    \
        "open connections of sending systems")                                                               \
    X(BRIDGE_TURNED_AWAY, counter, "bridge", "wardpost_bridge_connections_refused_total",                    \
        "connections refused at a connection limit")                                                         \
    X(BRIDGE_CALLBACKS_DROPPED, counter, "bridge", "wardpost_bridge_callbacks_dropped_total",                \
        "state changes that the sender refused permanently")                                                 \
    X(BRIDGE_CALLBACKS, counter, "bridge", "wardpost_bridge_callbacks_total",                                \
        "state changes posted successfully")                                                                 \
    X(BRIDGE_CALLBACKS_FAILED, counter, "bridge", "wardpost_bridge_callbacks_failed_total",                  \
        "failed attempts to post a state change")                                                            \
    X(BRIDGE_CALLS, counter, "bridge", "wardpost_bridge_calls_total",                                        \
        "telephone calls begun")                                                                             \
    X(BRIDGE_TEXTS, counter, "bridge", "wardpost_bridge_texts_total",                                        \
        "pager and SMS texts begun")                                                                         \
    X(BRIDGE_RINGS_FAILED, counter, "bridge", "wardpost_bridge_rings_failed_total",                          \
        "calls and texts that could not be made; unanswered and busy calls are not counted")                 \
    X(BRIDGE_RINGS_WAITING, gauge, "bridge", "wardpost_bridge_rings_waiting",                                \
        "due calls and texts that wait for a line or a retry")                                               \
    X(BRIDGE_PBX_DOWN, gauge, "bridge", "wardpost_bridge_pbx_down",                                          \
        "1 while the telephone system does not answer this bridge, or refuses it")                           \
    X(BRIDGE_EXPIRES, gauge, "bridge", "wardpost_bridge_certificate_expires_timestamp_seconds",              \
        "earliest expiry of the bridge's TLS and client certificates, in Unix time; 0 if none")              \
    X(PUBLISHES_DROPPED, counter, "gateway", "wardpost_gateway_publishes_dropped_total",                     \
        "refused MQTT 3.1.1 publishes that were acknowledged when repeated")                                 \
    X(PUBLISHES_ABANDONED, counter, "gateway", "wardpost_gateway_publishes_abandoned_total",                 \
        "publishes of integrations that failed, and whose connection ended before their PUBACK")             \
    X(BRIDGE_ABANDONED, counter, "bridge", "wardpost_bridge_pages_abandoned_total",                          \
        "deferred pages whose sender had closed its connection, and so was not asked to repeat them")

/* X(id, program, name, help) */
#define WP_METRIC_HISTOGRAM_TABLE(X)                                                                         \
    X(LOG_SYNC, "router", "wardpost_router_log_sync_seconds", "duration of one synced log write")            \
    X(COMMIT, "router", "wardpost_router_commit_seconds", "time from submit to apply")                       \
    X(TURN, "router", "wardpost_router_turn_seconds", "duration of one reactor loop iteration")              \
    X(STAT_RESPONSE, "router", "wardpost_router_stat_response_seconds",                                      \
        "time from a STAT's acceptance to its first acknowledgement; unanswered ones are absent")            \
    X(BRIDGE_ANSWER, "bridge", "wardpost_bridge_answer_seconds", "time from a page to its outcome")          \
    X(ACK, "gateway", "wardpost_gateway_ack_seconds", "time from PUBLISH to PUBACK")

#endif
