/* The checks that each router, gateway and bridge makes of its own metrics (health.h).
 *
 * A check fails once `value` has been above `limit` for `hold_s` seconds. With a `window_s`, the growth of
 * `value` in that time counts instead. health.c defines the terms of `value`. Other programs' metrics are 0,
 * which must pass.
 *
 * An ALARM lasts until somebody removes its cause. A WARNING is a recent event or a trend, and may end by
 * itself. These are the two lists of `cluster status`, and either may hold any `severity`. A rule in
 * deploy/prometheus/alert-rules.yml repeats each. EVIDENCE is not shown, but feeds the cluster's judgement.
 *
 * Machines exchange the positions of the rows, so add new ones at the end. */
#ifndef WP_PROTO_HEALTH_TABLE_H
#define WP_PROTO_HEALTH_TABLE_H

/* X(id, word, list, severity, limit, window_s, hold_s, value, text) */
// clang-format off
#define WP_HEALTH_TABLE(X) \
    X(CERTIFICATE_EXPIRED, "certificate-expired", ALARM, CRITICAL, 0, 0, 0, \
        AGE(CERTIFICATE_EXPIRES) > 0 || AGE(BRIDGE_EXPIRES) > 0, \
        "new TLS connections fail, because a certificate has expired") \
    X(CERTIFICATE_EXPIRING, "certificate-expiring", ALARM, WARNING, 0, 0, 0, \
        ENDS_SOON(CERTIFICATE_EXPIRES) || ENDS_SOON(BRIDGE_EXPIRES), \
        "a TLS certificate expires within 14 days") \
    X(CA_EXPIRING, "ca-expiring", ALARM, WARNING, 0, 0, 0, \
        AGE(CA_EXPIRES) > -30 * DAY_S, \
        "the CA certificate in tls.client_ca or gateways.ca has expired, or will within 30 days") \
    X(BACKUP_OVERDUE, "backup-overdue", ALARM, WARNING, 0, 0, 0, \
        AGE(BACKUP_TIME) > 27 * HOUR_S || NEVER(BACKUP_TIME, HOUR_S), \
        "the cluster has no backup from the last 26 hours; check wardpost-backup.timer") \
    X(JOURNAL_SILENT, "journal-silent", ALARM, WARNING, 0, 0, 120, \
        AGE(COLLECTOR_TIME) > 1800, \
        "the lock journal has not been collected for 30 minutes; check the collector") \
    X(ARCHIVE_SILENT, "archive-silent", ALARM, WARNING, 0, 0, 0, \
        AGE(ARCHIVE_TIME) > 14 * HOUR_S || NEVER(ARCHIVE_TIME, 2 * HOUR_S), \
        "response times are not being archived; check wardpost-archive.timer") \
    X(DISK_STALLED, "disk-stalled", ALARM, CRITICAL, 0, 0, 120, \
        M(DISK_STALLED), \
        "writes to the disk take over 5 s") \
    X(LEASES_MISSING, "leases-missing", ALARM, CRITICAL, 0, 0, 45, \
        M(GATEWAY_SHARDS) - M(LEASES), \
        "messages of some shards cannot be delivered, because their leader is unreachable") \
    X(PUSH_FAILING, "push-failing", ALARM, CRITICAL, 5, 300, 120, \
        M(PUSH_FAILED) + M(PUSH_REFUSED) - M(PUSH_TAKEN), \
        "most wake-ups fail, so sleeping phones may not ring; search the log for push_failed") \
    X(ROUTERS_UNSAVED, "routers-unsaved", ALARM, WARNING, 0, 0, 300, \
        M(ROUTERS_UNSAVED), \
        "the list of routers cannot be saved; search the log for routers_not_saved") \
    X(TRACES_FULL, "traces-full", ALARM, WARNING, 0, 0, 300, \
        2 * M(TRACE_RECORDS_OPEN) - M(TRACE_RECORDS_MAX), \
        "open pages fill half of a shard's traces; see wardpostctl message list") \
    X(DEDUPLICATION_SHORT, "deduplication-short", WARNING, CRITICAL, 0, 0, 0, \
        M(SEEN_WINDOW) > 0 && M(SEEN_WINDOW) < HOUR_S, \
        "duplicates are recognized for less than an hour; raise the policy seen_ids_max") \
    X(DATA_DAMAGED, "data-damaged", WARNING, WARNING, 0, 300, 0, \
        M(CORRUPT), \
        "damaged data was found; check the disk") \
    X(DATA_SET_ASIDE, "data-set-aside", WARNING, WARNING, 0, 0, 0, \
        M(SET_ASIDE_DIRECTORY), \
        "damaged data was moved aside at the last start; check the disk") \
    X(STAT_UNTRACKED, "stat-untracked", WARNING, CRITICAL, 0, 300, 0, \
        M(STAT_FORGOTTEN), \
        "unanswered STAT messages are no longer tracked; see wardpostctl message list") \
    X(LAST_RESORT_UNREACHED, "last-resort-unreached", WARNING, CRITICAL, 0, 300, 0, \
        M(LAST_RESORT_UNREACHED), \
        "a STAT found nobody at the end of its chain; see wardpostctl message list") \
    X(PAGE_RETURNED, "page-returned", WARNING, CRITICAL, 0, 300, 0, \
        M(PAGES_RETURNED), \
        "a page reached nobody; search the log for page_returned") \
    X(PAGE_UNROUTED, "page-unrouted", WARNING, CRITICAL, 0, 300, 0, \
        M(PAGES_UNROUTED), \
        "a page was refused for lack of a recipient; ask the last resort for the address in its last line") \
    X(PAGE_FALLBACK, "page-fallback", WARNING, WARNING, 0, 3600, 0, \
        M(PAGES_FALLBACK), \
        "pages went to the fallback in the last hour; ask it for the address in their last line") \
    X(COMMIT_SLOW, "commit-slow", WARNING, CRITICAL, 0, 120, 60, \
        P99_OVER(COMMIT, 2000), \
        "the p99 commit time is over 2 s") \
    X(DISK_LOW, "disk-low", WARNING, WARNING, 0, 0, 300, \
        3 * M(DISK_RESERVE) - M(DISK_FREE), \
        "free disk space is below three times the reserve") \
    X(DISK_SLOW, "disk-slow", WARNING, WARNING, 0, 120, 300, \
        P99_OVER(LOG_SYNC, 50), \
        "the p99 log sync time is over 50 ms") \
    X(WRITES_THROTTLED, "writes-throttled", WARNING, WARNING, 0, 300, 0, \
        M(BRAKED), \
        "writes were throttled; check the disk") \
    X(REACTOR_SLOW, "reactor-slow", WARNING, WARNING, 0, 120, 300, \
        P99_OVER(TURN, 100), \
        "the p99 reactor iteration is over 100 ms") \
    X(LEADER_IDLE, "leader-idle", WARNING, WARNING, 0, 0, 3600, \
        M(PREFERRED_LEADER) && !M(LEADS), \
        "the preferred leader leads no shard; search the log for leadership_not_taken") \
    X(OUTBOX_GROWING, "outbox-growing", WARNING, WARNING, 0, 300, 300, \
        M(OUTBOX_BYTES), \
        "team messages and receipts pile up between shards") \
    X(RECEIPTS_DROPPED, "receipts-dropped", WARNING, WARNING, 0, 300, 0, \
        M(RECEIPTS_DROPPED), \
        "a full outbox dropped receipts") \
    X(AUDIT_HEADS_FAILING, "audit-heads-failing", WARNING, WARNING, 0, 300, 0, \
        M(HEADS_FAILED), \
        "signed audit heads could not be written; check syslog or the heads file") \
    X(BACKLOG_GROWING, "backlog-growing", WARNING, WARNING, 0, 300, 3600, \
        M(QUEUED), \
        "the number of queued messages keeps rising; see wardpostctl user list") \
    X(MESSAGES_UNCOLLECTED, "messages-uncollected", WARNING, WARNING, 0, 300, 0, \
        M(EXPIRED) + M(IDLE_DEVICES), \
        "messages expired, or devices have long been idle; see wardpostctl user list") \
    X(UNDELIVERABLE, "undeliverable", WARNING, WARNING, 0, 300, 0, \
        M(SET_ASIDE) + M(UNDELIVERABLE), \
        "a device did not acknowledge, or could not receive, a message; the log names it") \
    X(FRAMES_DROPPED, "frames-dropped", WARNING, WARNING, 0, 300, 900, \
        M(PEER_DROPPED), \
        "frames for another router keep being dropped; check the network") \
    /* A router's restart also causes a few refusals. */ \
    X(PEER_REFUSED, "peer-refused", WARNING, WARNING, 0, 120, 600, \
        M(FABRIC_REFUSED) + M(PEER_REFUSED), \
        "a peer keeps being refused; the log has its key and address") \
    X(PUSH_ERRORS, "push-errors", WARNING, WARNING, 5, 900, 900, \
        M(PUSH_FAILED) + M(PUSH_REFUSED), \
        "some wake-ups keep failing; search the log for push_failed") \
    X(ACKNOWLEDGEMENTS_SLOW, "acknowledgements-slow", WARNING, WARNING, 0, 120, 300, \
        P99_OVER(ACK, 1000), \
        "the p99 time to accept a message is over 1 s") \
    X(BACKPRESSURE, "backpressure", WARNING, WARNING, 0, 300, 900, \
        M(BACKPRESSURE), \
        "devices keep being paused; check the routers for overload") \
    X(DEVICES_SENT_AWAY, "devices-sent-away", WARNING, WARNING, 0, 300, 0, \
        M(SENT_AWAY), \
        "connections were closed, because a shard's leader was unreachable") \
    X(CONNECTIONS_HIGH, "connections-high", WARNING, WARNING, 0, 0, 300, \
        10 * M(CONNECTIONS) - 9 * M(CONNECTIONS_MAX), \
        "connections are above 90% of their limit; add a gateway") \
    X(HANDSHAKES_ABANDONED, "handshakes-abandoned", WARNING, WARNING, 0, 300, 900, \
        M(CONNECTIONS_ABANDONED), \
        "devices keep giving up before their TLS handshake; add a gateway") \
    X(PROXY_HEADER_REFUSED, "proxy-header-refused", WARNING, WARNING, 0, 300, 0, \
        M(PROXY_REFUSED), \
        "a load balancer sent no valid PROXY header") \
    X(CLIENTS_REFUSED, "clients-refused", WARNING, WARNING, 100, 300, 0, \
        M(AUTH_FAILURES) + M(CONNECTIONS_REFUSED) + M(PROTOCOL_ERRORS), \
        "many connections failed in the last 5 minutes; the log says why") \
    X(BRIDGE_REFUSED_PAGE, "bridge-refused-page", WARNING, CRITICAL, 0, 300, 0, \
        M(BRIDGE_REFUSED), \
        "a hospital system's page was refused, but the last resort may have it; search the log for page_refused") \
    X(BRIDGE_DEFERRING, "bridge-deferring", WARNING, CRITICAL, 0, 120, 180, \
        M(BRIDGE_DEFERRED), \
        "hospital systems keep having to repeat their pages; search the log for page_deferred") \
    X(BRIDGE_BAD_INPUT, "bridge-bad-input", WARNING, WARNING, 0, 300, 0, \
        M(BRIDGE_MALFORMED) + M(BRIDGE_DENIED) + M(BRIDGE_TURNED_AWAY), \
        "a message or a connection was refused; the log has the address and the cause") \
    X(BRIDGE_TEST_DATA, "bridge-test-data", WARNING, WARNING, 0, 300, 0, \
        M(BRIDGE_TEST_DATA), \
        "HL7 messages paged nobody, because they are marked as test data") \
    X(BRIDGE_UNKNOWN_FLAG, "bridge-unknown-flag", WARNING, WARNING, 0, 300, 0, \
        M(BRIDGE_UNKNOWN_FLAGS), \
        "an HL7 message had an unknown flag, which may mean that it is critical; the log names it") \
    X(BRIDGE_CALLBACKS_FAILING, "bridge-callbacks-failing", WARNING, WARNING, 0, 300, 600, \
        M(BRIDGE_CALLBACKS_FAILED) + M(BRIDGE_CALLBACKS_DROPPED), \
        "a sender is not taking its state changes; search the log for callback_failed") \
    /* A dead handset fails six calls for each STAT. A dead last resort or outside line fails many more. */ \
    X(RING_FAILED, "ring-failed", WARNING, WARNING, 30, 3600, 0, \
        M(BRIDGE_RINGS_FAILED), \
        "over 30 calls and texts failed in an hour; see wardpostctl ring list") \
    X(PBX_DOWN, "pbx-down", WARNING, WARNING, 0, 0, 0, \
        M(BRIDGE_PBX_DOWN), \
        "the telephone system is unavailable; search the log for pbx_down") \
    X(CERTIFICATE_REFUSED, "certificate-refused", ALARM, CRITICAL, 0, 0, 0, \
        M(CERTIFICATE_REFUSED) && AGE(CERTIFICATE_EXPIRES) <= 0, \
        "devices would reject the certificate files, which a restart uses; search the log for certificate_") \
    X(REPLICAS_DIFFER, "replicas-differ", WARNING, WARNING, 0, 86400, 0, \
        M(DIGESTS_DIFFERED), \
        "two replicas stored different data in the last day; search the log for replicas_differ") \
    X(LAST_RESORT_LOST, "last-resort-lost", WARNING, CRITICAL, 0, 0, 120, \
        M(LAST_RESORT_LOST), \
        "the last resort reaches nobody; see wardpostctl policy list") \
    /* The hold lets every router learn of the first user before it gets this report. */ \
    X(HAD_USERS, "had-users", EVIDENCE, NOTICE, 0, 0, 10, \
        health->had_users, \
        "the cluster has had users") \
    X(UPGRADE_OVERDUE, "upgrade-overdue", ALARM, WARNING, 0, 0, 600, \
        M(UPGRADE_OVERDUE), \
        "the upgrade is unfinished, and the feature level cannot rise; see wardpostctl cluster status") \
    /* The hold is longer than the window, so an app that is refused once and then updates raises nothing. */ \
    X(CLIENTS_OUTDATED, "clients-outdated", ALARM, WARNING, 0, 300, 900, \
        M(ATTACH_VERSION), \
        "a device in use gets no pages, because its client is too old; see wardpostctl cluster upgrade --dry-run")
// clang-format on

#endif
