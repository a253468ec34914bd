# Alert rules for Prometheus. `make watch-test` checks them.
groups:
  - name: cartwheel
    rules:
      - alert: CartwheelNodeDown
        expr: up{job="cartwheel"} == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          description: Start the node again, or look at its log.
      # All other critical alerts need a node's metrics.
      - alert: CartwheelNoNodeAnswers
        expr: absent(up{job="cartwheel"} == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node answers Prometheus.
          description: All nodes are down, or Prometheus has wrong targets or a wrong password.
      - alert: CartwheelMemberUnreachable
        expr: min by (job, member, address) (cartwheel_member_up) == 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "A node cannot reach the member at {{ $labels.address }}."
          description: Other nodes keep its writes. If it is gone for good, run CLUSTER FORGET.
      - alert: CartwheelCannotServe
        expr: cartwheel_cluster_ok == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot serve every key."
          description: Too few nodes answer. CLUSTER RING shows which are lost.
      - alert: CartwheelLocksFail
        expr: cartwheel_partitions_undecidable > 0 and cartwheel_cluster_ok == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses locks, pops and scripts for {{ $value }} of 1024 partitions."
          description: Most owners of these keys are lost, or their disks are full. CLUSTER RING shows which are lost.
      - alert: CartwheelOneFailureStopsLocks
        expr: max by (job) (cartwheel_partitions_without_spare) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "One more failure stops locks, pops and scripts for {{ $value }} of 1024 partitions."
          description: Bring the lost node back, or replace it. Restart no other node until then.
      - alert: CartwheelDiskFullInADay
        expr: cartwheel_storage_full_in_seconds < 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "At this rate {{ $labels.instance }} has no room left in {{ $value | humanizeDuration }}."
          description: Delete keys, add nodes, or give it a larger disk or maxstorage.
      - alert: CartwheelTooFewCopies
        expr: cartwheel_min_copies < cartwheel_wanted_copies
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Some keys have only {{ $value }} complete copies, as {{ $labels.instance }} sees it."
          description: Restart no other node until this ends.
      - alert: CartwheelHintsStay
        expr: cartwheel_member_hints > 0 and cartwheel_member_up == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} still keeps writes for {{ $labels.address }}, which is up."
          description: Look at that member's disk and log.
      - alert: CartwheelRegionLags
        expr: cartwheel_region_lag_seconds > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The region {{ $labels.to }} is {{ $value | humanizeDuration }} behind {{ $labels.instance }}."
          description: Those writes are in one region only. Look at the link between the regions, and at INFO regions.
      - alert: CartwheelWritesFail
        expr: rate(cartwheel_errors_total{code=~"NOREPLICAS|UNCERTAIN|CLUSTERDOWN|MISCONF|OOM"}[1m]) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Clients of {{ $labels.instance }} get {{ $labels.code }}."
          description: Nodes are missing, or a disk or the memory is full.
      - alert: CartwheelDiskFails
        expr: increase(cartwheel_commit_failures_total[5m]) > 0 or cartwheel_last_save_failed == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its log, data file or backup."
          description: Its log says why, and docs/troubleshooting.md what to do.
      - alert: CartwheelDiskLostData
        expr: increase(cartwheel_silently_lost_records_total[1h]) > 0 or increase(cartwheel_damaged_records_found_total[1h]) > 0 or cartwheel_log_damaged_bytes > 0
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has lost data."
          description: Look at dmesg and smartctl.
      - alert: CartwheelClockIsWrong
        expr: abs(cartwheel_clock_ahead_seconds) > 0.25
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the others' by {{ $value }} s."
          description: Synchronize it with NTP.
      - alert: CartwheelCertificateEnds
        expr: cartwheel_certificate_end_timestamp_seconds - time() < 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} ends within three weeks."
          description: Renew it, and send the node SIGHUP.
      - alert: CartwheelCertificateEndsNow
        expr: cartwheel_certificate_end_timestamp_seconds - time() < 2 * 86400
        labels: {severity: critical}
        annotations:
          summary: "A certificate of {{ $labels.instance }} ends within two days, or has ended."
          description: Clients and other nodes refuse the node then. Renew it, and send the node SIGHUP.
      - alert: CartwheelOptionsDiffer
        expr: max by (job) (cartwheel_options_that_differ) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The nodes differ in {{ $value }} options that should agree."
          description: DYN.CONFIG DIFF shows them, and DYN.CONFIG SET sets an option at all nodes.
      - alert: CartwheelBackupFails
        expr: cartwheel_backup_age_seconds > 60 or cartwheel_backup_failing == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The backups are behind or fail, as {{ $labels.instance }} sees them."
          description: INFO backup says why.
      - alert: CartwheelImportFailed
        expr: cartwheel_import_failed == 1
        labels: {severity: warning}
        annotations:
          summary: "The import at {{ $labels.instance }} has failed."
          description: INFO import says why.
