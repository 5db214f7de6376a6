# Checks that each alert is silent at first, and fires once its condition holds: promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 30s
tests:
  - name: AergoDaemonDown
    interval: 30s
    input_series:
      - {series: 'up{job="aergo",instance="a"}', values: '1x4 0x10'}
    alert_rule_test:
      - {alertname: AergoDaemonDown, eval_time: 2m}
      - alertname: AergoDaemonDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: aergo, instance: a}
            exp_annotations: {summary: "The daemon at a does not answer."}

  - name: AergoNetworkUnhealthy
    interval: 30s
    input_series:
      - {series: 'aergo_network_healthy{repository="stock",instance="a"}', values: '1x4 0x10'}
    alert_rule_test:
      - {alertname: AergoNetworkUnhealthy, eval_time: 2m}
      - alertname: AergoNetworkUnhealthy
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, repository: stock, instance: a}
            exp_annotations: {summary: "Nothing of stock can become final at a; its /readyz says why."}

  - name: AergoDelegateAbsent
    interval: 30s
    input_series:
      - {series: 'aergo_network_delegate_present{repository="stock",instance="a",delegate="dee"}', values: '1x4 0x10'}
    alert_rule_test:
      - {alertname: AergoDelegateAbsent, eval_time: 3m}
      - alertname: AergoDelegateAbsent
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, repository: stock, delegate: dee}
            exp_annotations: {summary: "A node of stock is not in touch with dee."}

  - name: AergoDelegateMissesTurns
    interval: 30s
    input_series:
      - {series: 'aergo_network_missed_turns_total{repository="stock",instance="a",delegate="dee"}', values: '7x10 7+3x20'}
    alert_rule_test:
      - {alertname: AergoDelegateMissesTurns, eval_time: 5m}
      - alertname: AergoDelegateMissesTurns
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, repository: stock, delegate: dee}
            exp_annotations: {summary: "dee misses turns in stock; look at its clock and its load."}

  - name: AergoOverloaded
    interval: 30s
    input_series:
      - {series: 'aergo_network_healthy{repository="stock",instance="a"}', values: '1x60'}
      - {series: 'aergo_network_busy_total{repository="stock",instance="a"}', values: '0+50x60'}
    alert_rule_test:
      - {alertname: AergoOverloaded, eval_time: 5m}
      - alertname: AergoOverloaded
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, repository: stock, instance: a}
            exp_annotations: {summary: "More is submitted to stock at a than becomes final."}

  - name: AergoSubmissionsStuck
    interval: 30s
    input_series:
      - {series: 'aergo_network_healthy{repository="stock",instance="a"}', values: '1x60'}
      - {series: 'aergo_network_stalled_seconds{repository="stock",instance="a"}', values: '0+30x20'}
    alert_rule_test:
      - {alertname: AergoSubmissionsStuck, eval_time: 1m}
      - alertname: AergoSubmissionsStuck
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, repository: stock, instance: a}
            exp_annotations: {summary: "No block takes what waits for stock at a."}

  - name: AergoReorganisations
    interval: 30s
    input_series:
      - {series: 'aergo_network_reorganisations_total{repository="stock",instance="a"}', values: '1x10 1+1x20'}
    alert_rule_test:
      - {alertname: AergoReorganisations, eval_time: 5m}
      - alertname: AergoReorganisations
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, repository: stock, instance: a}
            exp_annotations: {summary: "Accepted blocks of stock are often lost at a; slots may be too short."}

  - name: AergoReceiptsNotKept
    interval: 30s
    input_series:
      - {series: 'aergo_network_receipts_total{repository="stock",instance="a",outcome="kept"}', values: '0+100x60'}
      - {series: 'aergo_network_receipts_total{repository="stock",instance="a",outcome="changed"}', values: '0x20 0+30x40'}
    alert_rule_test:
      - {alertname: AergoReceiptsNotKept, eval_time: 10m}
      - alertname: AergoReceiptsNotKept
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, repository: stock, instance: a}
            exp_annotations: {summary: "More than 5% of the receipts for stock at a come out otherwise."}

  - name: AergoLinkStuck
    interval: 30s
    input_series:
      - {series: 'aergo_link_stuck{repository="stock",link="acme",instance="a"}', values: '0x10 1x30'}
    alert_rule_test:
      - {alertname: AergoLinkStuck, eval_time: 8m}
      - alertname: AergoLinkStuck
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, repository: stock, link: acme, instance: a}
            exp_annotations: {summary: "The link acme of stock is stuck; aergo_link_trouble says why."}
