# promtool test rules alert-rules.test.yml
# Each series is healthy for ten minutes, then faulty. Its alert must be silent at first, then fire.
rule_files: [alert-rules.yml]
evaluation_interval: 1m
tests:
  - name: WardpostDown
    interval: 1m
    input_series:
      - {series: 'up{job="wardpost-router"}', values: 1x10 0x80}
    alert_rule_test: [{eval_time: 11m, alertname: WardpostDown, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDown", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{}', value: 1}]
  # The grace covers a reboot, but not a lasting fault, a server that keeps failing, or the loss of a site with a bridge.
  - name: WardpostBrieflyDown
    interval: 1m
    input_series:
      - {series: 'up{job="wardpost-router", instance="rebooted"}', values: 1x10 0 0 1x10}
      - {series: 'up{job="wardpost-gateway", instance="dead"}', values: 1x10 0x10}
      - {series: 'up{job="wardpost-gateway", instance="failing"}', values: 1x10 0 0 0 1 0 0 0 1}
      - {series: 'up{job="wardpost-bridge"}', values: 1x17 0}
    alert_rule_test:
      - {eval_time: 10m, alertname: WardpostBrieflyDown, exp_alerts: []}
      - {eval_time: 18m, alertname: WardpostBrieflyDown, exp_alerts: []}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBrieflyDown", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 3}]
      - expr: count by (instance) (ALERTS{alertname="WardpostBrieflyDown", alertstate="firing"})
        eval_time: 17m
        exp_samples: [{labels: '{instance="rebooted"}', value: 1}]
  - name: The recovery from a long outage opens no ticket
    interval: 1m
    input_series:
      - {series: 'up{job="wardpost-router"}', values: 1x20 0x10 1x20}
    alert_rule_test: [{eval_time: 38m, alertname: WardpostBrieflyDown, exp_alerts: []}]
  - name: WardpostNotServing
    interval: 1m
    input_series:
      - {series: 'wardpost_up', values: 1x10 0x80}
    alert_rule_test: [{eval_time: 11m, alertname: WardpostNotServing, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostNotServing", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostNotMonitored
    interval: 1m
    input_series:
      - {series: 'wardpost_up', values: 1x10 stale}
      - {series: 'wardpost_alarm{alarm="disk-low"}', values: 0x10 stale}
    alert_rule_test: [{eval_time: 12m, alertname: WardpostNotMonitored, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostNotMonitored", alertstate="firing"})
        eval_time: 13m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostGatewayDisconnected
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="gateway-down"}', values: 1x10 2x5}
      - {series: 'wardpost_router_gateways_disconnected', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostGatewayDisconnected, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostGatewayDisconnected", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBridgeMissing
    interval: 1m
    input_series:
      - {series: 'wardpost_router_bridges_disconnected{instance="a"}', values: 0x10 1x80}
      - {series: 'wardpost_router_bridges_disconnected{instance="b"}', values: 0x10 1x80}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBridgeMissing, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBridgeMissing", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostPagesRefused
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="pages-refused"}', values: 1x10 2x5}
      - {series: 'wardpost_router_lanes_refused', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostPagesRefused, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostPagesRefused", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostGatewayIsolated
    interval: 1m
    input_series:
      - {series: 'wardpost_gateway_router_links_up', values: 3x10 0x80}
    alert_rule_test: [{eval_time: 11m, alertname: WardpostGatewayIsolated, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostGatewayIsolated", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostRoutersUnsaved
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="routers-unsaved"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostRoutersUnsaved, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostRoutersUnsaved", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostContactsOutdated
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="contacts-outdated"}', values: 0x10 1x5}
      - {series: 'wardpost_router_contacts_outdated', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostContactsOutdated, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostContactsOutdated", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostNoLeader
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="no-leader"}', values: 1x10 2x5}
      - {series: 'wardpost_router_shards_without_leader', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostNoLeader, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostNoLeader", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostUnderReplicated
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="under-replicated"}', values: 1x10 2x5}
      - {series: 'wardpost_router_shards_under_replicated', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostUnderReplicated, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostUnderReplicated", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostRouterEmptied
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="node-emptied"}', values: 1x10 2x5}
      - {series: 'wardpost_node_emptied', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostRouterEmptied, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostRouterEmptied", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostForming
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="forming"}', values: 1x10 2x5}
      - {series: 'wardpost_router_forming', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostForming, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostForming", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDevicesHeld
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="devices-held"}', values: 1x10 2x5}
      - {series: 'wardpost_router_devices_held', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDevicesHeld, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDevicesHeld", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostSharesLost
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="shares-lost"}', values: 1x10 2x5}
      - {series: 'wardpost_router_shares_lost', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostSharesLost, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostSharesLost", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostStatOverdue
    interval: 1m
    input_series:
      - {series: 'wardpost_router_stat_overdue', values: 0x10 2x80}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostStatOverdue, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostStatOverdue", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostStatDeadlineMissed starts anew for each STAT, and after a restart
    interval: 1m
    input_series:
      - {series: 'wardpost_router_stat_deadlines_missed_total{instance="a"}', values: 98x10 99 100x9 0 1x9}
      - {series: 'wardpost_router_stat_overdue{instance="a"}', values: 0x10 1 2x9 2 3x9}
    alert_rule_test:
      - {eval_time: 10m, alertname: WardpostStatDeadlineMissed, exp_alerts: []}
      - {eval_time: 20m, alertname: WardpostStatDeadlineMissed, exp_alerts: []}
    promql_expr_test:
      - expr: count by (serial) (ALERTS{alertname="WardpostStatDeadlineMissed", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{serial="99"}', value: 1}]
      - expr: count by (serial) (ALERTS{alertname="WardpostStatDeadlineMissed", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{serial="0"}', value: 1}]
      - expr: count by (serial) (ALERTS{alertname="WardpostStatDeadlineMissed", alertstate="firing"})
        eval_time: 23m
        exp_samples: [{labels: '{serial="1"}', value: 1}]
  - name: WardpostStatDeadlineMissed when the leader failed before it was scraped
    interval: 1m
    input_series:
      - {series: 'wardpost_router_stat_deadlines_missed_total{instance="a"}', values: 7x20}
      - {series: 'wardpost_router_stat_overdue{instance="a"}', values: 1x10 2x9}
    alert_rule_test:
      - {eval_time: 10m, alertname: WardpostStatDeadlineMissed, exp_alerts: []}
      - {eval_time: 20m, alertname: WardpostStatDeadlineMissed, exp_alerts: []}
    promql_expr_test:
      - expr: count by (serial) (ALERTS{alertname="WardpostStatDeadlineMissed", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{serial="7"}', value: 1}]
  - name: WardpostStatDeadlineMissed is silent when one of two is answered
    interval: 1m
    input_series:
      - {series: 'wardpost_router_stat_deadlines_missed_total{instance="a"}', values: 7x20}
      - {series: 'wardpost_router_stat_overdue{instance="a"}', values: 2x10 1x9}
    alert_rule_test:
      - {eval_time: 11m, alertname: WardpostStatDeadlineMissed, exp_alerts: []}
  - name: WardpostStatDeadlineMissed is silent when a router restarts soon after a STAT was closed
    interval: 1m
    input_series:
      - {series: 'wardpost_router_stat_deadlines_missed_total{instance="a"}', values: 0x10 1 1 0x9}
      - {series: 'wardpost_router_stat_overdue{instance="a"}', values: 0x10 1 0x10}
    alert_rule_test:
      - {eval_time: 13m, alertname: WardpostStatDeadlineMissed, exp_alerts: []}
      - {eval_time: 14m, alertname: WardpostStatDeadlineMissed, exp_alerts: []}
  - name: WardpostLastResortLost
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="last-resort-lost"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostLastResortLost, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostLastResortLost", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostLastResortUnreached
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="last-resort-unreached"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostLastResortUnreached, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostLastResortUnreached", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostPageReturned
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="page-returned"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostPageReturned, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostPageReturned", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostTracesFull
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="traces-full"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostTracesFull, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostTracesFull", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostPushFailing
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="push-failing"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostPushFailing, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostPushFailing", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostPushErrors
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="push-errors"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostPushErrors, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostPushErrors", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDevicesBehind
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="devices-behind"}', values: 1x10 2x5}
      - {series: 'wardpost_router_devices_behind', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDevicesBehind, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDevicesBehind", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostRoleVacant
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="role-vacant"}', values: 1x10 2x5}
      - {series: 'wardpost_router_roles_vacant', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostRoleVacant, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostRoleVacant", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostRoleUnreachable
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="role-unreachable"}', values: 1x10 2x5}
      - {series: 'wardpost_router_roles_unreachable', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostRoleUnreachable, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostRoleUnreachable", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostRoleGap
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="role-gap"}', values: 0x10 1x5}
      - {series: 'wardpost_router_roles_gap_ahead', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostRoleGap, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostRoleGap", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostSenderSilent
    interval: 1m
    input_series:
      - {series: 'wardpost_router_senders_silent', values: 0x10 1x80}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostSenderSilent, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostSenderSilent", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostPageUnrouted
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="page-unrouted"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostPageUnrouted, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostPageUnrouted", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostPageFallback
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="page-fallback"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostPageFallback, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostPageFallback", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostTeamUnstaffed
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="team-unstaffed"}', values: 1x10 2x5}
      - {series: 'wardpost_router_teams_unstaffed', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostTeamUnstaffed, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostTeamUnstaffed", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDiskFull
    interval: 1m
    input_series:
      - {series: 'wardpost_router_disk_reserve_reached', values: 0x10 1x80}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDiskFull, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDiskFull", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostMemoryFull
    interval: 1m
    input_series:
      - {series: 'wardpost_router_memory_bound_reached', values: 0x10 1x80}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostMemoryFull, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostMemoryFull", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostClockOff
    interval: 1m
    input_series:
      - {series: 'wardpost_router_clock_off', values: 0x10 1x80}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostClockOff, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostClockOff", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostTimeOff
    interval: 1m
    input_series:
      - {series: 'wardpost_router_time_off_seconds', values: 0x10 10800x80}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostTimeOff, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostTimeOff", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDataDamaged
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="data-damaged", instance="0"}', values: 0x10 1x5}
      - {series: 'wardpost_alarm{alarm="data-set-aside", instance="1"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDataDamaged, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDataDamaged", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 2}]
  - name: WardpostReplicasDiffer
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="replicas-differ"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostReplicasDiffer, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostReplicasDiffer", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDiskStalled
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="disk-stalled"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDiskStalled, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDiskStalled", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostLeasesMissing
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="leases-missing"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostLeasesMissing, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostLeasesMissing", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostCommitSlow
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="commit-slow"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostCommitSlow, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostCommitSlow", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDeduplicationShort
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="deduplication-short"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDeduplicationShort, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDeduplicationShort", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostReplicasBehind
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="replicas-behind"}', values: 0x10 1x5}
      - {series: 'wardpost_router_replicas_behind', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostReplicasBehind, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostReplicasBehind", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostRouterRebuilding
    interval: 1m
    input_series:
      - {series: 'wardpost_node_forgotten', values: 0x10 2x80}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostRouterRebuilding, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostRouterRebuilding", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostPublishRefused
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="publish-refused"}', values: 0x10 1x5}
      - {series: 'wardpost_gateway_publishes_dropped_total', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostPublishRefused, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostPublishRefused", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostPreferredLeaderIdle
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="leader-idle"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostPreferredLeaderIdle, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostPreferredLeaderIdle", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostOutboxGrowing
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="outbox-growing"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostOutboxGrowing, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostOutboxGrowing", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostReceiptsDropped
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="receipts-dropped"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostReceiptsDropped, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostReceiptsDropped", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostStatUntracked
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="stat-untracked"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostStatUntracked, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostStatUntracked", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostAuditHeadsFailing
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="audit-heads-failing"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostAuditHeadsFailing, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostAuditHeadsFailing", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBacklogGrowing
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="backlog-growing"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBacklogGrowing, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBacklogGrowing", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostMessagesUncollected
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="messages-uncollected"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostMessagesUncollected, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostMessagesUncollected", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostUndeliverable
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="undeliverable"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostUndeliverable, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostUndeliverable", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDiskLow
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="disk-low"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDiskLow, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDiskLow", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDiskSlow
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="disk-slow"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDiskSlow, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDiskSlow", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostWritesThrottled
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="writes-throttled"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostWritesThrottled, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostWritesThrottled", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostReactorSlow
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="reactor-slow"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostReactorSlow, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostReactorSlow", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostAcknowledgementsSlow
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="acknowledgements-slow"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostAcknowledgementsSlow, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostAcknowledgementsSlow", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBackpressure
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="backpressure"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBackpressure, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBackpressure", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDevicesSentAway
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="devices-sent-away"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDevicesSentAway, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDevicesSentAway", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostFramesDropped
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="frames-dropped"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostFramesDropped, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostFramesDropped", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostConnectionsHigh
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="connections-high"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostConnectionsHigh, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostConnectionsHigh", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostHandshakesAbandoned
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="handshakes-abandoned"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostHandshakesAbandoned, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostHandshakesAbandoned", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostCertificateRefused
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="certificate-refused"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostCertificateRefused, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostCertificateRefused", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostCertificateExpiring
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="certificate-expiring"}', values: 0x10 1x5}
      - {series: 'wardpost_gateway_certificate_expires_timestamp_seconds', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostCertificateExpiring, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostCertificateExpiring", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBackupOverdue
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="backup-overdue"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBackupOverdue, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBackupOverdue", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostScheduleSync
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="schedule-sync"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostScheduleSync, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostScheduleSync", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDirectorySync
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="directory-sync"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDirectorySync, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDirectorySync", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBridgeDisconnected
    interval: 1m
    input_series:
      - {series: 'wardpost_bridge_gateway_links_down{instance="0"}', values: 0x10 1x80}
    alert_rule_test: [{eval_time: 11m, alertname: WardpostBridgeDisconnected, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBridgeDisconnected", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostRingUnavailable
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="ring-unavailable"}', values: 1x10 2x5}
      - {series: 'wardpost_router_ring_targets_unserved', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostRingUnavailable, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostRingUnavailable", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostRingFailed
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="ring-failed", instance="0"}', values: 0x10 1x5}
      - {series: 'wardpost_alarm{alarm="pbx-down", instance="1"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostRingFailed, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostRingFailed", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 2}]
  - name: WardpostBridgeRefusedPage
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="bridge-refused-page"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBridgeRefusedPage, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBridgeRefusedPage", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBridgeDeferring
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="bridge-deferring"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBridgeDeferring, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBridgeDeferring", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBridgeCertificateExpiring
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="certificate-expiring"}', values: 0x10 1x5}
      - {series: 'wardpost_bridge_certificate_expires_timestamp_seconds', values: 1x16}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBridgeCertificateExpiring, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBridgeCertificateExpiring", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBridgeBadInput
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="bridge-bad-input"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBridgeBadInput, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBridgeBadInput", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBridgeTestData
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="bridge-test-data"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBridgeTestData, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBridgeTestData", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBridgeUnknownFlag
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="bridge-unknown-flag"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBridgeUnknownFlag, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBridgeUnknownFlag", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostBridgeCallbacksFailing
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="bridge-callbacks-failing"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostBridgeCallbacksFailing, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostBridgeCallbacksFailing", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostPeerRefused
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="peer-refused"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostPeerRefused, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostPeerRefused", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostProxyHeaderRefused
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="proxy-header-refused"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostProxyHeaderRefused, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostProxyHeaderRefused", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostClientsRefused
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="clients-refused"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostClientsRefused, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostClientsRefused", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostAllDown
    interval: 1m
    input_series:
      - {series: 'up{job="wardpost-gateway"}', values: 1x10 0x10}
    alert_rule_test: [{eval_time: 11m, alertname: WardpostAllDown, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostAllDown", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostCertificateExpired
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="certificate-expired"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostCertificateExpired, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostCertificateExpired", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostCaExpiring
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="ca-expiring"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostCaExpiring, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostCaExpiring", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostJournalSilent
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="journal-silent"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostJournalSilent, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostJournalSilent", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostArchiveSilent
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="archive-silent"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostArchiveSilent, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostArchiveSilent", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostUpgradeOverdue
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="upgrade-overdue"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostUpgradeOverdue, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostUpgradeOverdue", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostClientsOutdated
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="clients-outdated"}', values: 0x10 1x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostClientsOutdated, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostClientsOutdated", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostDataLost
    interval: 1m
    input_series:
      - {series: 'wardpost_alarm{alarm="data-lost"}', values: 0x10 2x5}
    alert_rule_test: [{eval_time: 10m, alertname: WardpostDataLost, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostDataLost", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{}', value: 1}]
  - name: WardpostNoGateway
    interval: 1m
    input_series:
      - {series: 'wardpost_gateway_router_links_up{instance="a"}', values: 0x20}
      - {series: 'wardpost_gateway_router_links_up{instance="b"}', values: 3x10 0x10}
    alert_rule_test: [{eval_time: 11m, alertname: WardpostNoGateway, exp_alerts: []}]
    promql_expr_test:
      - expr: count(ALERTS{alertname="WardpostNoGateway", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{}', value: 1}]
