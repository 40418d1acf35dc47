# Example for Alertmanager. Replace the three receivers. If you merge this into your own file, keep the routes and the
# inhibit_rules. With several clusters, give each Prometheus its own external label `cluster`.
route:
  receiver: tickets
  group_by: [cluster, alertname]
  repeat_interval: 24h
  routes:
    - matchers: [audience="ticket"]
      receiver: tickets
    # Each overdue STAT is sent on its own and at once. In a group, a second one would wait for group_interval.
    - matchers: [alertname="WardpostStatDeadlineMissed"]
      receiver: clinical
      group_by: ['...']
      group_wait: 0s
      group_interval: 1m
    # These are inhibited at first, so they become one reminder every 15 minutes.
    - matchers: ['alertname=~"Wardpost(StatOverdue|LastResortUnreached)"']
      receiver: clinical
      group_by: [cluster]
      group_wait: 10s
      group_interval: 15m
      repeat_interval: 14m
    # Machines that report the same fault within group_wait share one notification.
    - matchers: [severity="page"]
      receiver: pager
      group_wait: 10s
      group_interval: 1m
      repeat_interval: 15m
      routes:
        - matchers: [audience="clinical"]
          receiver: clinical
        # It outlasts its cause by 2 minutes, in which it is no longer inhibited.
        - matchers: [alertname="WardpostBridgeDeferring"]
          group_interval: 15m

# A cause holds back its consequences. No fault of a machine holds back a clinical alert.
inhibit_rules:
  - source_matchers: [alertname="WardpostStatDeadlineMissed"]
    target_matchers: ['alertname=~"Wardpost(StatOverdue|LastResortUnreached)"']
    equal: [cluster]
  - source_matchers: [alertname="WardpostBrieflyDown"]
    target_matchers: [alertname="WardpostDown"]
    equal: [cluster, job, instance]
  - source_matchers: ['alertname=~"Wardpost(AllDown|NoLeader|NoGateway|CertificateExpired)"']
    target_matchers: [alertname="WardpostSenderSilent"]
    equal: [cluster]
  - source_matchers: ['alertname=~"Wardpost(AllDown|NoLeader)"']
    target_matchers: [alertname="WardpostDown"]
    equal: [cluster, job]
  - source_matchers: [alertname="WardpostAllDown"]
    target_matchers: ['alertname=~"Wardpost(NotMonitored|BridgeMissing|RingUnavailable)"']
    equal: [cluster]
  - source_matchers: ['alertname=~"Wardpost(AllDown|NoLeader)"', job="wardpost-router"]
    target_matchers: ['alertname=~"Wardpost(NotServing|NoGateway|Gateway(Isolated|Disconnected)|LeasesMissing|CommitSlow|DevicesSentAway|Bridge(Missing|Disconnected|Deferring)|RingUnavailable)"']
    equal: [cluster]
  - source_matchers: [alertname="WardpostAllDown", job="wardpost-gateway"]
    target_matchers: ['alertname=~"Wardpost(NotServing|Bridge(Disconnected|Deferring))"']
    equal: [cluster]
  - source_matchers: [alertname="WardpostNoGateway"]
    target_matchers: ['alertname=~"Wardpost(NotServing|Gateway(Isolated|Disconnected)|Bridge(Missing|Disconnected|Deferring)|RingUnavailable)"']
    equal: [cluster]
  - source_matchers: [alertname="WardpostDataLost"]
    target_matchers: ['alertname=~"Wardpost(NotServing|Bridge(Disconnected|Deferring)|ClientsRefused)"']
    equal: [cluster]
  - source_matchers: [alertname="WardpostDown", job="wardpost-router"]
    target_matchers: ['alertname=~"Wardpost(ReplicasBehind|FramesDropped)"']
    equal: [cluster]
  - source_matchers: ['alertname=~"Wardpost(Down|BrieflyDown|GatewayIsolated)"', job="wardpost-gateway"]
    target_matchers: [alertname="WardpostGatewayDisconnected"]
    equal: [cluster]
  - source_matchers: ['alertname=~"Wardpost(Down|BridgeDisconnected)"', job="wardpost-bridge"]
    target_matchers: [alertname="WardpostBridgeMissing"]
    equal: [cluster]
  - source_matchers: [alertname="WardpostGatewayIsolated"]
    target_matchers: [alertname="WardpostNotServing"]
    equal: [cluster, instance]
  - source_matchers: [alertname="WardpostNotServing"]
    target_matchers: ['alertname=~"Wardpost(LeasesMissing|DevicesSentAway|Bridge(Disconnected|Deferring))"']
    equal: [cluster, instance]
  - source_matchers: [alertname="WardpostCertificateExpired"]
    target_matchers: ['alertname=~"Wardpost(CertificateExpiring|BridgeCertificateExpiring|ClientsRefused|BridgeBadInput)"']
    equal: [cluster, instance]
  - source_matchers: [alertname="WardpostCertificateExpired"]
    target_matchers: ['alertname=~"Wardpost(Bridge(Missing|Disconnected|Deferring)|RingUnavailable)"']
    equal: [cluster]
  - source_matchers: [alertname="WardpostCertificateExpired"]
    target_matchers: [alertname="WardpostNotServing", job="wardpost-bridge"]
    equal: [cluster]
  - source_matchers: ['alertname=~"Wardpost(DiskFull|MemoryFull)"']
    target_matchers: [alertname="WardpostPagesRefused"]
    equal: [cluster]
  - source_matchers: [alertname="WardpostPagesRefused"]
    target_matchers: [alertname="WardpostBridgeDeferring"]
    equal: [cluster]
  - source_matchers: [alertname="WardpostDiskFull"]
    target_matchers: [alertname="WardpostDiskLow"]
    equal: [cluster, instance]
  - source_matchers: [alertname="WardpostPageUnrouted"]
    target_matchers: [alertname="WardpostBridgeRefusedPage"]
    equal: [cluster]
  - source_matchers: [alertname="WardpostPushFailing"]
    target_matchers: [alertname="WardpostPushErrors"]
    equal: [cluster, instance]
  - source_matchers: [alertname="WardpostRingUnavailable"]
    target_matchers: [alertname="WardpostRingFailed"]
    equal: [cluster]

# The first two must reach a person without Wardpost, for example by a telephone call.
receivers:
  # The administrator on call.
  - name: pager
    webhook_configs:
      - {url: 'https://pager.hospital.example/alerts', send_resolved: false}
  # Whoever finds a clinician at any hour, such as the switchboard.
  - name: clinical
    webhook_configs:
      # WardpostStatDeadlineMissed ends by itself, which does not mean that somebody has answered.
      - {url: 'https://switchboard.hospital.example/alerts', send_resolved: false}
  - name: tickets
    webhook_configs:
      - {url: 'https://tickets.hospital.example/alerts'}
