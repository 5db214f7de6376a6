# Alerts for the nodes of aergo's networks. Name this file in rule_files of prometheus.yml, and scrape the address of the
# daemon's setting "status" in a job named aergo. The daemon's /metrics describes each metric.
groups:
  - name: aergo
    rules:
      - alert: AergoDaemonDown
        expr: up{job="aergo"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The daemon at {{ $labels.instance }} does not answer."

      - alert: AergoNetworkUnhealthy
        expr: aergo_network_healthy == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Nothing of {{ $labels.repository }} can become final at {{ $labels.instance }}; its /readyz says why."

      - alert: AergoDelegateAbsent
        expr: max by (repository, delegate) (1 - aergo_network_delegate_present) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A node of {{ $labels.repository }} is not in touch with {{ $labels.delegate }}."

      - alert: AergoDelegateMissesTurns
        expr: max by (repository, delegate) (increase(aergo_network_missed_turns_total[10m])) > 10
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.delegate }} misses turns in {{ $labels.repository }}; look at its load and its connections."

      - alert: AergoDelegateSilent
        expr: max by (repository, delegate) (aergo_network_delegate_present - aergo_network_delegate_voting) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Blocks of {{ $labels.repository }} become final without {{ $labels.delegate }}, whose node runs."

      - alert: AergoClockOff
        expr: max by (repository, node) (abs(aergo_network_clock_offset_seconds)) > 0.5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.node }} differs from the others in {{ $labels.repository }}."

      - alert: AergoOverloaded
        expr: rate(aergo_network_busy_total[2m]) > 0 and aergo_network_healthy == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More is submitted to {{ $labels.repository }} at {{ $labels.instance }} than becomes final."

      - alert: AergoSubmissionsStuck
        expr: aergo_network_stalled_seconds > 120 and aergo_network_healthy == 1
        labels: {severity: warning}
        annotations:
          summary: "No block takes what waits for {{ $labels.repository }} at {{ $labels.instance }}."

      - alert: AergoReorganisations
        expr: increase(aergo_network_reorganisations_total[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "Accepted blocks of {{ $labels.repository }} are often lost at {{ $labels.instance }}; slots may be too short."

      - alert: AergoReceiptsNotKept
        expr: |
          sum without (outcome) (rate(aergo_network_receipts_total{outcome!="kept"}[15m]))
            / sum without (outcome) (rate(aergo_network_receipts_total[15m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of the receipts for {{ $labels.repository }} at {{ $labels.instance }} come out otherwise."

      - alert: AergoLinkStuck
        expr: aergo_link_stuck == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The link {{ $labels.link }} of {{ $labels.repository }} is stuck; aergo_link_trouble says why."
