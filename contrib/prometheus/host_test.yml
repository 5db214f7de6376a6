# Checks that each alert is silent at first, and fires once its condition holds: promtool test rules host_test.yml
rule_files: [host.yml]
evaluation_interval: 1m
tests:
  - name: AergoQuotaNearlyUsed
    interval: 1m
    input_series:
      - {series: 'aergo_quota_used_ratio{instance="a"}', values: '0.5x10 0.95x20'}
    alert_rule_test:
      - {alertname: AergoQuotaNearlyUsed, eval_time: 10m}
      - alertname: AergoQuotaNearlyUsed
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "The host at a has used more than 90% of its quota."}

  - name: AergoBackupMissing
    interval: 1m
    input_series:
      - {series: 'aergo_backup_timestamp_seconds{instance="a"}', values: '0x1800'}
    alert_rule_test:
      - {alertname: AergoBackupMissing, eval_time: 25h}
      - alertname: AergoBackupMissing
        eval_time: 28h
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "a has had no whole backup for more than a day."}

  - name: AergoRequestsFail
    interval: 1m
    input_series:
      - {series: 'aergo_request_seconds_count{instance="a",status="200"}', values: '0+100x40'}
      - {series: 'aergo_request_seconds_count{instance="a",status="500"}', values: '0x10 0+20x30'}
    alert_rule_test:
      - {alertname: AergoRequestsFail, eval_time: 10m}
      - alertname: AergoRequestsFail
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "More than 5% of the requests to a fail; its log says why."}

  - name: AergoBug
    interval: 1m
    input_series:
      - {series: 'aergo_panics_total{instance="a"}', values: '0x10 1x10'}
    alert_rule_test:
      - {alertname: AergoBug, eval_time: 10m}
      - alertname: AergoBug
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "a has met a bug; its log has the stack."}
