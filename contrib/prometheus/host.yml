# Alerts for a host of aergo, beside those of alerts.yml. docs/operating/hosting.md says how to use them.
groups:
  - name: aergo-host
    rules:
      - alert: AergoQuotaNearlyUsed
        expr: aergo_quota_used_ratio > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ or $labels.repository "The host" }} at {{ $labels.instance }} has used more than 90% of its quota.'

      - alert: AergoBackupMissing
        expr: time() - aergo_backup_timestamp_seconds > 26 * 3600
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had no whole backup for more than a day."

      - alert: AergoRequestsFail
        expr: >
          sum by (instance) (rate(aergo_request_seconds_count{status=~"5.."}[5m]))
          > 0.05 * sum by (instance) (rate(aergo_request_seconds_count[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of the requests to {{ $labels.instance }} fail; its log says why."

      - alert: AergoBug
        expr: increase(aergo_panics_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has met a bug; its log has the stack."
