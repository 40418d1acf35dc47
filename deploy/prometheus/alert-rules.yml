# Prometheus alert rules for Wardpost. The names of its scrape jobs must begin with "wardpost".
#
# The cluster decides each alarm, its delay and its severity (proto/alarm.h and proto/health_table.h in the source tree), and
# these rules repeat that. The metric wardpost_alarm is 1 for a warning and 2 for a critical alarm. Only the rules about
# unreachable servers have a `for` of their own, because a dead cluster decides nothing.
# In "GAUGE > 0 unless wardpost_alarm < N", the gauge picks the router that has the fault, and the alarm gives the delay.
#
# Labels: `severity` is page or ticket. `audience: clinical` marks what a switchboard handles, and not an administrator.
# `audience: ticket` marks a fault that the cluster works around, so that it can wait for the morning.
# Annotations: `alarm` or `warning` names the same condition in `wardpostctl cluster status`; `manual` is a section of the manual.
# A cause must fire before its consequences, or the inhibit_rules of alertmanager.yml come too late.
# In the source tree, tools/alerts.py generates the manual's tables and the console's advice from this file.
groups:
  - name: wardpost-page
    rules:
      - alert: WardpostDown
        expr: up{job=~"wardpost.*"} == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: A router, gateway or bridge is unreachable.
          description: Check the machine and its journal. Restart it, or replace it.
          manual: operator/runbooks/lost-router.md
          alarm: node-down
      # It precedes the many alerts that follow from it, so that Alertmanager can hold those back.
      - alert: WardpostAllDown
        expr: max by (job) (up{job=~"wardpost-(router|gateway|bridge)"}) == 0
        for: 20s
        labels: {severity: page}
        annotations:
          summary: All routers, all gateways or all bridges are unreachable.
          description: Tell the wards to telephone. Check power and network, then follow wardpostctl cluster status.
          manual: operator/cluster-status.md
          alarm: node-down gateway-down bridge-down
      # It likewise precedes what follows when the gateways run, but are cut off from the routers.
      - alert: WardpostNoGateway
        expr: max by (job) (wardpost_gateway_router_links_up) == 0
        for: 25s
        labels: {severity: page}
        annotations:
          summary: No gateway reaches a router, so nobody can page.
          description: Tell the wards to telephone. Check the network between gateways and routers, and that the gateways are admitted.
          manual: operator/runbooks/lost-gateway.md
          alarm: gateway-down leases-missing
      - alert: WardpostDataLost
        expr: max by (job) (wardpost_alarm{alarm="data-lost"}) == 2
        labels: {severity: page}
        annotations:
          summary: The routers have lost all users and messages, and formed an empty cluster.
          description: Tell the wards to telephone. Add no users, and restore a backup with wardpostctl backup restore.
          manual: operator/runbooks/lost-cluster.md
          alarm: data-lost
      - alert: WardpostCertificateExpired
        expr: max without (alarm) (wardpost_alarm{alarm="certificate-expired"}) == 2
        labels: {severity: page}
        annotations:
          summary: A gateway's or bridge's certificate has expired, so new connections fail.
          description: Renew it now. Check every certificate of the chain, and a bridge's client certificates.
          manual: operator/certificates.md
          alarm: certificate-expired
      - alert: WardpostNotServing
        expr: wardpost_up == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: A process runs but does not serve.
          description: Read its /readyz for the reason. A gateway reports this when it cannot reach a leader.
          alarm: leases-missing bridge-down
      - alert: WardpostNotMonitored
        expr: absent(wardpost_up)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: Prometheus gets no metrics from Wardpost.
          description: Check the scrape targets, the firewall and management.allow_remote.
      - alert: WardpostGatewayDisconnected
        expr: >-
          wardpost_router_gateways_disconnected > 0
          unless ignoring (alarm) wardpost_alarm{alarm="gateway-down"} < 2
        for: 30s
        labels: {severity: page}
        annotations:
          summary: An admitted gateway is not connected to a router. While another is, the cluster first waits 5 minutes.
          description: >-
            Start it, or read its /readyz for the reason. If it is out of service permanently, run wardpostctl gateway revoke.
          manual: operator/runbooks/lost-gateway.md
          alarm: gateway-down
      - alert: WardpostBridgeMissing
        expr: max by (job) (wardpost_router_bridges_disconnected) > 0
        for: 45s
        labels: {severity: page}
        annotations:
          summary: A bridge lacks some or all of its logins, so hospital systems cannot page through it.
          description: Start it, or search its log for gateway_down. If it is retired, run wardpostctl bridge forget. Remove a retired sender's devices.
          manual: operator/cluster-status.md#bridges
          alarm: bridge-down
      - alert: WardpostPagesRefused
        expr: >-
          max by (job) (wardpost_router_lanes_refused > 0
          unless ignoring (alarm) wardpost_alarm{alarm="pages-refused"} < 2)
        labels: {severity: page}
        annotations:
          summary: Shards are refusing new pages.
          description: >-
            Remove the cause that wardpostctl cluster status names. For a full deduplication window, raise the policy seen_ids_max.
          manual: operator/cluster-status.md#refused-pages
          alarm: pages-refused
      - alert: WardpostGatewayIsolated
        expr: wardpost_gateway_router_links_up == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: A gateway reaches no router.
          description: Check the network and that it is admitted. If its routers were replaced while it was off, install a new bundle.
          manual: operator/runbooks/lost-gateway.md
          alarm: gateway-down
      - alert: WardpostNoLeader
        expr: wardpost_router_shards_without_leader > 0 unless ignoring (alarm) wardpost_alarm{alarm="no-leader"} < 2
        labels: {severity: page}
        annotations:
          summary: Some shards accept no messages.
          description: Run wardpostctl cluster status on a router that is up. It names the next command.
          manual: operator/runbooks/lost-majority.md
          alarm: no-leader
      - alert: WardpostUnderReplicated
        expr: >-
          wardpost_router_shards_under_replicated > 0
          unless ignoring (alarm) wardpost_alarm{alarm="under-replicated"} < 2
        labels: {severity: page}
        annotations:
          summary: Shards have too few copies, after a restore or recovery or while the cluster grows.
          description: One more failure can stop service or lose data. Add routers until wardpostctl cluster await-safe succeeds.
          manual: operator/machines.md
          alarm: under-replicated
      - alert: WardpostRouterEmptied
        expr: wardpost_node_emptied > 0 unless ignoring (alarm) wardpost_alarm{alarm="node-emptied"} < 2
        labels: {severity: page}
        annotations:
          summary: A router lost its data and no rebuild has begun.
          description: A rebuild starts by itself if a majority of the routers has its data. Otherwise follow wardpostctl cluster status.
          manual: operator/cluster-status.md
          alarm: node-emptied
      - alert: WardpostForming
        expr: wardpost_router_forming > 0 unless ignoring (alarm) wardpost_alarm{alarm="forming"} < 2
        labels: {severity: page}
        annotations:
          summary: A router has no data and is waiting for a new cluster to form.
          description: Start all routers of the cluster, and check that they reach each other.
          manual: operator/cluster-status.md
          alarm: forming
      - alert: WardpostDevicesHeld
        expr: wardpost_router_devices_held > 0 unless ignoring (alarm) wardpost_alarm{alarm="devices-held"} < 2
        labels: {severity: page}
        annotations:
          summary: Devices cannot connect after a restore or recovery.
          description: Repeat the locks and wipes that may have been lost, then run wardpostctl device release.
          manual: operator/cluster-status.md
          alarm: devices-held
      - alert: WardpostSharesLost
        expr: wardpost_router_shares_lost > 0 unless ignoring (alarm) wardpost_alarm{alarm="shares-lost"} < 2
        labels: {severity: page}
        annotations:
          summary: Devices cannot show messages, because their key shares are lost.
          description: >-
            Ask the staff to open the app, which deposits a share that it still holds. Print cards for the others in the console
            or with wardpostctl user invite --replace.
          manual: operator/recovery.md#lost-key-shares
          alarm: shares-lost
      - alert: WardpostStatOverdue
        expr: wardpost_router_stat_overdue > 0
        labels: {severity: page, audience: clinical}
        annotations:
          summary: A STAT message is unacknowledged after its deadline.
          description: >-
            Find it in the console or with wardpostctl message list, and call the recipient. If nobody can acknowledge it,
            close it there with a reason.
          alarm: stat-overdue
      # Alertmanager announces only new label sets, so `serial` changes with each missed deadline. It has 100 values, and
      # a router has one such alert at a time. The gauge covers a leader that failed before its counter was scraped.
      # A restart also changes `serial`, but to a count of 0, which is no missed deadline.
      - alert: WardpostStatDeadlineMissed
        expr: >-
          count_values without () ("serial", wardpost_router_stat_deadlines_missed_total % 100)
          and ignoring (serial) (
            increase(wardpost_router_stat_deadlines_missed_total[5m]) > 0 and wardpost_router_stat_deadlines_missed_total > 0
            or wardpost_router_stat_overdue > min_over_time(wardpost_router_stat_overdue[5m])
          )
        labels: {severity: page, audience: clinical}
        annotations:
          summary: A STAT message has just become overdue.
          description: >-
            Check every overdue STAT in the console or with wardpostctl message list. This alert starts anew for each, and
            ends after 5 minutes even if nobody has answered.
          manual: operator/monitoring.md#alerts
          alarm: stat-overdue
      - alert: WardpostStatUntracked
        expr: max without (alarm) (wardpost_alarm{alarm="stat-untracked"}) == 2
        labels: {severity: page}
        annotations:
          summary: The cluster has stopped tracking STAT messages that nobody answered.
          description: >-
            The traces are full, or a STAT without a deadline outlived its trace. Ask the last resort to follow up its notices,
            and look for a flooding sender with wardpostctl message list.
          manual: operator/trace.md
          warning: stat-untracked
      - alert: WardpostLastResortLost
        expr: max without (alarm) (wardpost_alarm{alarm="last-resort-lost"}) == 2
        labels: {severity: page}
        annotations:
          summary: The last resort is unknown, has left, is empty or has no usable device.
          description: >-
            A STAT that its covers do not answer may reach nobody. Name another default_cover with wardpostctl policy set,
            or give the present one a member, holder or device.
          manual: operator/monitoring.md#without-prometheus
          warning: last-resort-lost
      - alert: WardpostLastResortUnreached
        expr: max without (alarm) (wardpost_alarm{alarm="last-resort-unreached"}) == 2
        labels: {severity: page, audience: clinical}
        annotations:
          summary: An overdue STAT has found nobody at the end of its chain.
          description: >-
            Find it in the console or with wardpostctl message list, and reach somebody by telephone. Then check default_cover.
          manual: operator/monitoring.md#without-prometheus
          warning: last-resort-unreached
      - alert: WardpostPageReturned
        expr: max without (alarm) (wardpost_alarm{alarm="page-returned"}) == 2
        labels: {severity: page}
        annotations:
          summary: A page below STAT has reached nobody, not even the last resort.
          description: >-
            The log line page_returned names its sender and address. Ask the sender what it was about, and check the address and default_cover.
          manual: operator/monitoring.md#without-prometheus
          warning: page-returned
      - alert: WardpostDevicesBehind
        expr: wardpost_router_devices_behind > 0 unless ignoring (alarm) wardpost_alarm{alarm="devices-behind"} < 2
        labels: {severity: page}
        annotations:
          summary: Connected devices get their messages late.
          description: >-
            Find their queues with wardpostctl user list. If they are few, check their network. Otherwise look for a flooding sender
            or an overloaded router or gateway.
          alarm: devices-behind
      - alert: WardpostRoleVacant
        expr: wardpost_router_roles_vacant > 0 unless ignoring (alarm) wardpost_alarm{alarm="role-vacant"} < 2
        labels: {severity: page, audience: clinical}
        annotations:
          summary: A role has no holder, so its messages go to its steps.
          description: >-
            Find it with wardpostctl role list, and name a holder with wardpostctl role assign.
          alarm: role-vacant
          manual: operator/on-call.md#alarms
      - alert: WardpostRoleUnreachable
        expr: >-
          wardpost_router_roles_unreachable > 0
          unless ignoring (alarm) wardpost_alarm{alarm="role-unreachable"} < 2
        labels: {severity: page, audience: clinical}
        annotations:
          summary: A role's holder has no usable device.
          description: >-
            Find it with wardpostctl cluster status. Unlock or replace the device, or name another holder with wardpostctl role assign.
          alarm: role-unreachable
          manual: operator/on-call.md#alarms
      - alert: WardpostRoleGap
        expr: wardpost_router_roles_gap_ahead > 0 unless ignoring (alarm) wardpost_alarm{alarm="role-gap"} < 1
        labels: {severity: ticket}
        annotations:
          summary: A role's schedule will soon have a gap or end.
          description: >-
            Find it with wardpostctl role list, and extend its schedule or fill the gap with wardpostctl role assign.
          alarm: role-gap
          manual: operator/on-call.md#alarms
      - alert: WardpostTeamUnstaffed
        expr: wardpost_router_teams_unstaffed > 0 unless ignoring (alarm) wardpost_alarm{alarm="team-unstaffed"} < 2
        labels: {severity: page, audience: clinical}
        annotations:
          summary: A team has lost its last person, so nobody reads its messages.
          description: Add a person to the team, or remove the team. Find it with wardpostctl cluster status.
          alarm: team-unstaffed
      - alert: WardpostSenderSilent
        expr: wardpost_router_senders_silent > 0
        labels: {severity: page}
        annotations:
          summary: A watched hospital system has fallen silent, so its pages may be missing.
          description: >-
            Find it with wardpostctl cluster status. Tell its wards, then check the system, its network and the bridges.
          alarm: sender-silent
          manual: operator/runbooks/silent-sender.md
      - alert: WardpostPageUnrouted
        expr: max without (alarm) (wardpost_alarm{alarm="page-unrouted"}) == 2
        labels: {severity: page}
        annotations:
          summary: A page was refused because neither its recipient nor a fallback could take it.
          description: The address is in the last line of the page, which the last resort gets, and in the sending system. Add or correct its alias, and set a fallback.
          manual: operator/aliases.md#the-fallback
          warning: page-unrouted
      - alert: WardpostPushFailing
        expr: max without (alarm) (wardpost_alarm{alarm="push-failing"}) == 2
        labels: {severity: page}
        annotations:
          summary: Most of a gateway's wake-ups fail, so sleeping phones may not ring.
          description: The log event push_failed names the service and its reason. Check the firewall, the proxy and the push key.
          manual: operator/push.md#monitor-it
          alarm: push-failing
      - alert: WardpostDiskFull
        expr: wardpost_router_disk_reserve_reached == 1
        labels: {severity: page}
        annotations:
          summary: A router's disk is full.
          description: Free space up to 1.5 times the reserve, but never in the data directory.
          manual: operator/runbooks/full-disk.md
          alarm: disk-full
      - alert: WardpostMemoryFull
        expr: wardpost_router_memory_bound_reached == 1
        labels: {severity: page}
        annotations:
          summary: Shards with a replica on this router refuse new messages, except STAT.
          description: >-
            Find the backlog (wardpostctl user list), often a team whose devices are off, or add memory and
            raise limits.queue_memory_bytes.
          alarm: memory-full
      - alert: WardpostClockOff
        expr: wardpost_router_clock_off == 1
        labels: {severity: page, audience: ticket}
        annotations:
          summary: A router's clock is over 500 ms from the median, so it gives up leadership.
          description: Fix time synchronization.
          alarm: clock-off
          manual: operator/runbooks/wrong-time.md
      - alert: WardpostTimeOff
        expr: wardpost_router_time_off_seconds > 0
        labels: {severity: page}
        annotations:
          summary: The cluster's time is over 10 s from the routers' clocks, so shifts may change at the wrong time.
          description: Check the clocks. If they are right, run wardpostctl cluster set-time.
          alarm: time-off
          manual: operator/runbooks/wrong-time.md
      - alert: WardpostDataDamaged
        expr: max without (alarm) (wardpost_alarm{alarm=~"data-damaged|data-set-aside"}) == 1
        labels: {severity: page, audience: ticket}
        annotations:
          summary: A router found damaged data.
          description: Find the cause while the other routers rebuild it.
          manual: operator/runbooks/damaged-disk.md
          warning: data-damaged data-set-aside
      - alert: WardpostDiskStalled
        expr: max without (alarm) (wardpost_alarm{alarm="disk-stalled"}) == 2
        labels: {severity: page}
        annotations:
          summary: Log writes take over 5 s.
          description: Check the kernel log. If it persists, stop the machine.
          manual: operator/runbooks/lost-router.md
          alarm: disk-stalled
      - alert: WardpostLeasesMissing
        expr: max without (alarm) (wardpost_alarm{alarm="leases-missing"}) == 2
        labels: {severity: page}
        annotations:
          summary: A gateway cannot deliver for some shards.
          description: Check the network. Stopping the gateway moves its devices.
          alarm: leases-missing
      - alert: WardpostCommitSlow
        expr: max without (alarm) (wardpost_alarm{alarm="commit-slow"}) == 2
        labels: {severity: page}
        annotations:
          summary: The p99 commit time is over 2 s.
          description: Check disk sync time, then router links.
          warning: commit-slow
      - alert: WardpostDeduplicationShort
        expr: max without (alarm) (wardpost_alarm{alarm="deduplication-short"}) == 2
        labels: {severity: page}
        annotations:
          summary: At this rate, duplicates are recognized for less than an hour.
          description: Raise the policy seen_ids_max. At 10 minutes, routine messages are refused.
          warning: deduplication-short
      - alert: WardpostBridgeDisconnected
        expr: wardpost_bridge_gateway_links_down > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: A bridge cannot pass on a sender's pages.
          description: Search its log for gateway_down.
          manual: operator/bridge.md#senders
          alarm: bridge-down
      - alert: WardpostBridgeRefusedPage
        expr: max without (alarm) (wardpost_alarm{alarm="bridge-refused-page"}) == 2
        labels: {severity: page}
        annotations:
          summary: A hospital system's page was refused, but the last resort may have it.
          description: Search the log for page_refused, and see with wardpostctl message list whether it was passed on. An unknown recipient needs an alias or a fallback.
          manual: operator/bridge.md
          warning: bridge-refused-page
      - alert: WardpostBridgeDeferring
        expr: max without (alarm) (wardpost_alarm{alarm="bridge-deferring"}) == 2
        labels: {severity: page}
        annotations:
          summary: Hospital systems keep having to repeat their pages.
          description: Search the log for page_deferred.
          manual: operator/bridge.md#limits
          warning: bridge-deferring
      - alert: WardpostRingUnavailable
        expr: >-
          wardpost_router_ring_targets_unserved > 0
          unless ignoring (alarm) wardpost_alarm{alarm="ring-unavailable"} < 2
        labels: {severity: page}
        annotations:
          summary: Some telephones or pagers cannot be rung about an unanswered STAT.
          description: Find them, and the reason, with wardpostctl ring list.
          alarm: ring-unavailable
          manual: operator/runbooks/ring-unavailable.md
  - name: wardpost-ticket
    rules:
      # It holds back WardpostDown during a reboot. A bridge gets no such grace, because a hospital system may know only one.
      # Servers that fail together with a bridge share its notification. The recovery from a long outage is not a brief one.
      - alert: WardpostBrieflyDown
        expr: >-
          0.5 < avg_over_time(up{job=~"wardpost-(router|gateway)"}[10m]) < 0.97
          unless min_over_time(avg_over_time(up{job=~"wardpost-(router|gateway)"}[10m])[10m:30s]) <= 0.5
          unless on () up{job="wardpost-bridge"} == 0
        labels: {severity: ticket}
        annotations:
          summary: A router or gateway was unreachable for less than 5 of the last 10 minutes.
          description: Unless it was rebooted on purpose, read its journal.
          alarm: node-down gateway-down
      - alert: WardpostTracesFull
        expr: max without (alarm) (wardpost_alarm{alarm="traces-full"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Open pages fill half of a shard's traces. When they fill all, some are no longer tracked.
          description: >-
            Look for a flooding sender with wardpostctl message list, and close old overdue STAT messages with wardpostctl message close.
          manual: operator/trace.md
          alarm: traces-full
      - alert: WardpostReplicasBehind
        expr: wardpost_router_replicas_behind > 0 unless ignoring (alarm) wardpost_alarm{alarm="replicas-behind"} < 1
        labels: {severity: ticket}
        annotations:
          summary: Replicas are down or out of sync.
          description: >-
            This is normal briefly after a restart. Otherwise find the down or slow router with wardpostctl
            shard list.
          alarm: replicas-behind
      - alert: WardpostRouterRebuilding
        expr: wardpost_node_forgotten > 0
        labels: {severity: ticket}
        annotations:
          summary: A router lost its data and is being rebuilt.
          description: Restart no other router until wardpostctl cluster await-safe succeeds.
          manual: operator/runbooks/damaged-disk.md
          alarm: forgotten
      - alert: WardpostRoutersUnsaved
        expr: max without (alarm) (wardpost_alarm{alarm="routers-unsaved"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A gateway cannot save the list of routers, and may not find them after a restart.
          description: The log event routers_not_saved gives the reason. Give it a writable state_dir.
          manual: operator/machines.md#replace-a-router
          alarm: routers-unsaved
      - alert: WardpostContactsOutdated
        expr: >-
          wardpost_router_contacts_outdated == 1
          unless ignoring (alarm) wardpost_alarm{alarm="contacts-outdated"} < 1
        labels: {severity: ticket}
        annotations:
          summary: A router's configuration lists no other current router, so it could not rejoin with an empty disk.
          description: Install a new bundle on it, and restart it.
          manual: operator/machines.md#replace-a-router
          warning: contacts-outdated
      - alert: WardpostPublishRefused
        expr: wardpost_gateway_publishes_dropped_total > 0 and on () wardpost_alarm{alarm="publish-refused"} == 1
        labels: {severity: ticket}
        annotations:
          summary: Messages from an MQTT 3.1.1 integration were refused and dropped.
          description: >-
            Correct its recipients or rules. The cluster status names it until 24 hours after the last one.
          alarm: publish-refused
      - alert: WardpostPageFallback
        expr: max without (alarm) (wardpost_alarm{alarm="page-fallback"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Pages went to the fallback, because their recipient was unknown or could not take them.
          description: Ask the fallback for the address in each page's last line, and add its alias. Find aliases whose target is gone with wardpostctl alias list.
          manual: operator/aliases.md#the-fallback
          warning: page-fallback
      - alert: WardpostReplicasDiffer
        expr: max without (alarm) (wardpost_alarm{alarm="replicas-differ"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Two replicas of a shard stored different data, so a change of leader may lose or repeat pages.
          description: Search the routers' logs for replicas_differ, and rebuild the router that differs from the others.
          manual: operator/runbooks/replicas-differ.md
          warning: replicas-differ
      - alert: WardpostPreferredLeaderIdle
        expr: max without (alarm) (wardpost_alarm{alarm="leader-idle"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: The lowest-numbered router leads no shard.
          description: >-
            Check its clock, disk and replication lag. The log event leadership_not_taken gives the reason.
          warning: leader-idle
      - alert: WardpostOutboxGrowing
        expr: max without (alarm) (wardpost_alarm{alarm="outbox-growing"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Team messages and receipts pile up between shards.
          description: Look for an unreachable shard.
          warning: outbox-growing
      - alert: WardpostReceiptsDropped
        expr: max without (alarm) (wardpost_alarm{alarm="receipts-dropped"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A full outbox dropped receipts.
          description: Look for an unreachable shard.
          warning: receipts-dropped
      - alert: WardpostPushErrors
        expr: max without (alarm) (wardpost_alarm{alarm="push-errors"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Some wake-ups keep failing, for example those of one vendor's phones.
          description: The log event push_failed names the service and its reason.
          manual: operator/push.md#monitor-it
          warning: push-errors
      - alert: WardpostAuditHeadsFailing
        expr: max without (alarm) (wardpost_alarm{alarm="audit-heads-failing"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Signed audit heads are not written.
          description: Make syslog or the heads file writable.
          warning: audit-heads-failing
      - alert: WardpostBacklogGrowing
        expr: max without (alarm) (wardpost_alarm{alarm="backlog-growing"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: The number of queued messages keeps rising.
          description: Look for offline devices with wardpostctl user list.
          warning: backlog-growing
      - alert: WardpostMessagesUncollected
        expr: max without (alarm) (wardpost_alarm{alarm="messages-uncollected"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Messages expired, or devices have been idle for long.
          description: Look for offline devices, or a short time to live.
          warning: messages-uncollected
      - alert: WardpostUndeliverable
        expr: max without (alarm) (wardpost_alarm{alarm="undeliverable"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A device does not acknowledge, or cannot receive, a message.
          description: Find the device in the log.
          warning: undeliverable
      - alert: WardpostDiskLow
        expr: max without (alarm) (wardpost_alarm{alarm="disk-low"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Free space is below three times the reserve.
          description: Look for a growing backlog, or enlarge the disk.
          warning: disk-low
      - alert: WardpostDiskSlow
        expr: max without (alarm) (wardpost_alarm{alarm="disk-slow"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: The p99 log sync time is over 50 ms.
          description: Check the disk and what else uses it.
          warning: disk-slow
      - alert: WardpostWritesThrottled
        expr: max without (alarm) (wardpost_alarm{alarm="writes-throttled"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A router throttles writes.
          description: Check the disk, or on Debian 13 raise storage.background_bytes_per_s.
          warning: writes-throttled
      - alert: WardpostReactorSlow
        expr: max without (alarm) (wardpost_alarm{alarm="reactor-slow"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: The p99 reactor iteration is over 100 ms.
          description: Check the routers for overload.
          warning: reactor-slow
      - alert: WardpostAcknowledgementsSlow
        expr: max without (alarm) (wardpost_alarm{alarm="acknowledgements-slow"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: The p99 time to PUBACK is over 1 s.
          description: Check the routers for overload.
          warning: acknowledgements-slow
      - alert: WardpostBackpressure
        expr: max without (alarm) (wardpost_alarm{alarm="backpressure"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A gateway keeps pausing devices.
          description: Check the routers for overload.
          warning: backpressure
      - alert: WardpostDevicesSentAway
        expr: max without (alarm) (wardpost_alarm{alarm="devices-sent-away"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A gateway closed connections for lack of a lease.
          description: Check its links to the routers.
          warning: devices-sent-away
      - alert: WardpostFramesDropped
        expr: max without (alarm) (wardpost_alarm{alarm="frames-dropped"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A router keeps dropping frames for another.
          description: Look for a broken or saturated link.
          warning: frames-dropped
      - alert: WardpostConnectionsHigh
        expr: max without (alarm) (wardpost_alarm{alarm="connections-high"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A gateway is above 90% of its connection limit.
          description: Add a gateway.
          warning: connections-high
      - alert: WardpostHandshakesAbandoned
        expr: max without (alarm) (wardpost_alarm{alarm="handshakes-abandoned"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Devices keep giving up before their TLS handshake.
          description: Add a gateway.
          warning: handshakes-abandoned
      - alert: WardpostCertificateRefused
        expr: max without (alarm) (wardpost_alarm{alarm="certificate-refused"}) == 2
        labels: {severity: page}
        annotations:
          summary: Devices would reject a gateway's certificate files, and cannot connect once it has restarted.
          description: The log event certificate_kept or certificate_warning has the reason. Put the right files back, and reload.
          manual: operator/certificates.md
          alarm: certificate-refused
      - alert: WardpostCertificateExpiring
        expr: >-
          max without (alarm) (wardpost_alarm{alarm="certificate-expiring"}) == 1
          and wardpost_gateway_certificate_expires_timestamp_seconds
        labels: {severity: ticket}
        annotations:
          summary: A gateway's certificate expires within 14 days.
          description: Renew it.
          manual: operator/certificates.md
          alarm: certificate-expiring
      - alert: WardpostBridgeCertificateExpiring
        expr: >-
          max without (alarm) (wardpost_alarm{alarm="certificate-expiring"}) == 1
          and wardpost_bridge_certificate_expires_timestamp_seconds
        labels: {severity: ticket}
        annotations:
          summary: A bridge's certificate expires within 14 days.
          description: Renew it.
          manual: operator/bridge.md#senders
          alarm: certificate-expiring
      - alert: WardpostCaExpiring
        expr: max without (alarm) (wardpost_alarm{alarm="ca-expiring"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A CA that a gateway or bridge trusts expires within 30 days, or has expired.
          description: Add its successor to the file. Then reload a gateway, or restart a bridge.
          manual: operator/certificates.md
          alarm: ca-expiring
      - alert: WardpostBridgeBadInput
        expr: max without (alarm) (wardpost_alarm{alarm="bridge-bad-input"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A bridge refused a message or a connection.
          description: The log has the address and the cause.
          manual: operator/bridge.md
          warning: bridge-bad-input
      - alert: WardpostRingFailed
        expr: max without (alarm) (wardpost_alarm{alarm=~"ring-failed|pbx-down"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A bridge's telephone system is down, or over 30 of its calls and texts failed in an hour.
          description: See wardpostctl ring list, and search the log for ring_failed and pbx_down.
          manual: operator/runbooks/ring-unavailable.md
          warning: ring-failed pbx-down
      - alert: WardpostBridgeTestData
        expr: max without (alarm) (wardpost_alarm{alarm="bridge-test-data"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: HL7 results or alarms paged nobody because they are marked as test data.
          description: Check that no production system sends T or D in MSH-11.
          manual: integrator/hl7.md#what-pages
          warning: bridge-test-data
      - alert: WardpostBridgeUnknownFlag
        expr: max without (alarm) (wardpost_alarm{alarm="bridge-unknown-flag"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: An HL7 result or alarm had an unknown flag, which may mean that it is critical.
          description: The log names the flag. Ask the sender what it means, and list it in a rule.
          manual: integrator/hl7.md#flags
          warning: bridge-unknown-flag
      - alert: WardpostBridgeCallbacksFailing
        expr: max without (alarm) (wardpost_alarm{alarm="bridge-callbacks-failing"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A sender is not taking its state changes.
          description: Search the log for callback_failed.
          manual: operator/bridge.md
          warning: bridge-callbacks-failing
      - alert: WardpostBackupOverdue
        expr: max by (job) (wardpost_alarm{alarm="backup-overdue"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: No backup has succeeded in the last 26 hours.
          description: Enable wardpost-backup.timer, or read its service's log.
          manual: operator/backup.md#schedule-it
          alarm: backup-overdue
      - alert: WardpostJournalSilent
        expr: max without (alarm) (wardpost_alarm{alarm="journal-silent"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A router's lock journal is not being collected, so a restore would hold devices.
          description: Run wardpost-journal status on the collector.
          manual: operator/lock-journal.md#collect-the-journal
          alarm: journal-silent
      - alert: WardpostArchiveSilent
        expr: max without (alarm) (wardpost_alarm{alarm="archive-silent"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A router has not archived response times for 12 hours, so reports may get a gap.
          description: Enable wardpost-archive.timer on every router, or read its service's log.
          manual: operator/report-archive.md
          alarm: archive-silent
      - alert: WardpostUpgradeOverdue
        expr: max by (job) (wardpost_alarm{alarm="upgrade-overdue"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: An upgrade has been unfinished for two days, so the feature level cannot rise.
          description: Run wardpostctl cluster status, and update the servers or devices that it names.
          manual: operator/upgrade.md#the-feature-level
          alarm: upgrade-overdue
      - alert: WardpostClientsOutdated
        expr: max by (job) (wardpost_alarm{alarm="clients-outdated"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A device has been refused for 15 minutes, because its client is too old. Its owner gets no pages on it.
          description: List such devices with wardpostctl cluster upgrade --dry-run, and ask their owners to restart the app.
          manual: operator/upgrade.md#a-client-that-is-too-old
          alarm: clients-outdated
      - alert: WardpostDirectorySync
        expr: max by (job) (wardpost_alarm{alarm="directory-sync"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: The directory sync fails, skips entries, or has not succeeded for a day.
          description: Run wardpostctl directory sync with --dry-run to see why, and check wardpost-directory.timer.
          alarm: directory-sync
          manual: operator/directory.md#failures
      - alert: WardpostScheduleSync
        expr: max by (job) (wardpost_alarm{alarm="schedule-sync"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A schedule is not being imported from its feed, so a role may reach the wrong person.
          description: Run wardpostctl role sync with --dry-run to see why, and check wardpost-schedules.timer.
          alarm: schedule-sync
          manual: operator/rota-feeds.md
      - alert: WardpostPeerRefused
        expr: max without (alarm) (wardpost_alarm{alarm="peer-refused"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A peer keeps being refused.
          description: The log has its key and address.
          warning: peer-refused
      - alert: WardpostProxyHeaderRefused
        expr: max without (alarm) (wardpost_alarm{alarm="proxy-header-refused"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: A load balancer sent no valid PROXY header.
          description: Turn the PROXY protocol on there, also for health checks of the device ports.
          warning: proxy-header-refused
      - alert: WardpostClientsRefused
        expr: max without (alarm) (wardpost_alarm{alarm="clients-refused"}) == 1
        labels: {severity: ticket}
        annotations:
          summary: Over 100 connections failed in 5 minutes.
          description: Look in the log for a stale secret, guessing or scanning.
          warning: clients-refused
