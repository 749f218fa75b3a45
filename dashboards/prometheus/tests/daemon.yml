# Run by tests/dashboards/run, or by hand: promtool test rules dashboards/prometheus/tests/*.yml
# Alerts about inquestd and its machine.
# Each case says what it means in its name, and expects every alert that fires at that time, and no other.

rule_files:
  - ../inquest.rules.yml
  - ../inquest.alerts.yml

evaluation_interval: 15s

tests:
  - name: "InquestNothingAnswers fires: no node"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '0x26'}
      - {series: 'up{job="inquest",instance="n2"}', values: '0x26'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="InquestNothingAnswers",job="inquest"}', value: 1}

  - name: "InquestNothingAnswers is silent: one of two answers"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x26'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x26'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x26'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x2 0x26'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x2 stale'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="InquestDaemonNotAnswering",cluster="c",node="n2",job="inquest",instance="n2"}', value: 1}

  - name: "InquestDaemonNotAnswering fires: it never did, so nobody knows its name"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x26'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x26'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x26'}
      - {series: 'up{job="inquest",instance="n2"}', values: '0x26'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="InquestDaemonNotAnswering",job="inquest",instance="n2"}', value: 1}

  - name: "InquestDaemonNotAnswering is silent: the others say that it is off, for hours"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x182'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x182'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x182'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x2 0x182'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x2 stale'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n2",verdict="fenced"}', values: '0x2 1x182'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{alertname="InquestNodeFenced",cluster="c",node="n2"}', value: 1}

  - name: "InquestLedgerSlow fires: one write in ten takes up to a second"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x37'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x37'}
      - {series: 'inquest_ledger_write_seconds_bucket{instance="n1",le="0.1"}', values: '0+9x37'}
      - {series: 'inquest_ledger_write_seconds_bucket{instance="n1",le="1"}', values: '0+10x37'}
      - {series: 'inquest_ledger_write_seconds_bucket{instance="n1",le="+Inf"}', values: '0+10x37'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="InquestLedgerSlow",cluster="c",node="n1"}', value: 1}

  - name: "InquestLedgerSlow is silent: all are done within a tenth"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x37'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x37'}
      - {series: 'inquest_ledger_write_seconds_bucket{instance="n1",le="0.1"}', values: '0+10x37'}
      - {series: 'inquest_ledger_write_seconds_bucket{instance="n1",le="1"}', values: '0+10x37'}
      - {series: 'inquest_ledger_write_seconds_bucket{instance="n1",le="+Inf"}', values: '0+10x37'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: []

  - name: "InquestSchedulingGaps fires: one a minute"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x27'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x27'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x27'}
      - {series: 'inquest_scheduling_gaps_total{instance="n1"}', values: '0+1x27'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="InquestSchedulingGaps",cluster="c",node="n1"}', value: 1}

  - name: "InquestSchedulingGaps is silent: four at a backup"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x27'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x27'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x27'}
      - {series: 'inquest_scheduling_gaps_total{instance="n1"}', values: '0x5 4x27'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples: []

  - name: "InquestEventsUnsaved fires: the disk is full"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x66'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x66'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x66'}
      - {series: 'inquest_events_unsaved{instance="n1"}', values: '12x66'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="InquestEventsUnsaved",cluster="c",node="n1"}', value: 1}

  - name: "InquestEventsUnsaved is silent: the next write takes them along"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x66'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x66'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x66'}
      - {series: 'inquest_events_unsaved{instance="n1"}', values: '3x4 0x66'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples: []

  - name: "InquestBeatsRefused fires: another key"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x122'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x122'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x122'}
      - {series: 'inquest_datagrams_refused_total{instance="n1",reason="mac"}', values: '0+15x122'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="InquestBeatsRefused",cluster="c",node="n1"}', value: 1}

  - name: "InquestBeatsRefused is silent: somebody scans the ports"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x122'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x122'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x122'}
      - {series: 'inquest_datagrams_refused_total{instance="n1",reason="magic"}', values: '0+15x122'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: "InquestStateDiskFails fires: once, although the node is degraded too"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x50'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x50'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x50'}
      - {series: 'inquest_state_disk{instance="n1",node="n2",state="failing"}', values: '1x50'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n2",verdict="degraded"}', values: '1x50'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="InquestStateDiskFails",cluster="c",node="n2",state="failing"}', value: 1}

  - name: "InquestStateDiskFails is silent: the disk works"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_state_disk{instance="n1",node="n2",state="ok"}', values: '1x10'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []

  - name: "InquestHolderMissing fires: it was not replaced"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_watchdog_holder_missing{instance="n1"}', values: '1x10'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="InquestHolderMissing",cluster="c",node="n1"}', value: 1}

  - name: "InquestHolderMissing is silent: it was replaced late"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_watchdog_holder_missing{instance="n1"}', values: '0x4 1 0x5'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
