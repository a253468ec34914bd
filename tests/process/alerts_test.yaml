# For `promtool test rules`: the alerts that would take too long with real nodes.
rule_files: [../../docker/alerts.yaml]
tests:
  - name: without any target, or with only dead ones, one critical alert fires
    interval: 1m
    input_series: [{series: 'up{job="cartwheel", instance="a"}', values: 1x5 0x5}]
    promql_expr_test:
      - {expr: 'count(ALERTS{severity="critical"})', eval_time: 4m, exp_samples: []}
      - {expr: 'count(ALERTS{severity="critical", alertstate="firing"})', eval_time: 9m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{severity="critical", alertstate="firing"})', eval_time: 30m, exp_samples: [{value: 1}]}
  - name: a certificate warns three weeks before its end, and is critical two days before it
    interval: 1m
    input_series:
      - {series: 'cartwheel_certificate_end_timestamp_seconds{instance="a"}', values: 2592000x5}
      - {series: 'cartwheel_certificate_end_timestamp_seconds{instance="b"}', values: 864000x5}
      - {series: 'cartwheel_certificate_end_timestamp_seconds{instance="c"}', values: 86400x5}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CartwheelCertificateEnds"})', eval_time: 2m, exp_samples: [{value: 2}]}
      - {expr: 'count(ALERTS{alertname="CartwheelCertificateEndsNow"})', eval_time: 2m, exp_samples: [{value: 1}]}
  - name: a region that stays behind warns, and one that has caught up does not
    interval: 1m
    input_series:
      - {series: 'cartwheel_region_lag_seconds{instance="a", to="west"}', values: 0+60x10}
      - {series: 'cartwheel_region_lag_seconds{instance="b", to="west"}', values: 0 60 120 0x7}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CartwheelRegionLags", alertstate="firing"})', eval_time: 8m, exp_samples: [{value: 1}]}
  - name: backups that fall behind or fail warn, and those that keep up do not
    interval: 1m
    input_series:
      - {series: 'cartwheel_backup_age_seconds{instance="a"}', values: 0+60x10}
      - {series: 'cartwheel_backup_age_seconds{instance="b"}', values: 3x10}
      - {series: 'cartwheel_backup_failing{instance="c"}', values: 1x10}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CartwheelBackupFails", alertstate="firing"})', eval_time: 8m, exp_samples: [{value: 2}]}
  - name: refused locks are critical, and a lost spare and a shrinking disk warn
    interval: 1m
    input_series:
      - {series: 'cartwheel_cluster_ok{instance="a"}', values: 1x20}
      - {series: 'cartwheel_partitions_undecidable{instance="a"}', values: 307x20}
      - {series: 'cartwheel_partitions_without_spare{instance="a"}', values: 614x20}
      - {series: 'cartwheel_storage_full_in_seconds{instance="a"}', values: 80000x20}
      - {series: 'cartwheel_storage_full_in_seconds{instance="b"}', values: 200000x20}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CartwheelLocksFail", alertstate="firing"})', eval_time: 2m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="CartwheelOneFailureStopsLocks", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="CartwheelDiskFullInADay", alertstate="firing"})', eval_time: 18m, exp_samples: [{value: 1}]}
