# Run by tests/dashboards/run, or by hand: promtool test rules dashboards/prometheus/tests/*.yml
# The alert for the items of `inquest health`.
# Each case says what it means in its name, and expects every alert that fires at that time, and no other.

rule_files:
  - ../inquest.rules.yml
  - ../inquest.alerts.yml

evaluation_interval: 15s

tests:
  - name: "InquestFinding fires: a critical item pages, and a warning of a later release is a ticket"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x30'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x30'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x30'}
      - {series: 'inquest_finding_due{instance="n1",code="false-fence",subject="n2/bmc",severity="critical"}', values: '1x30'}
      - {series: 'inquest_finding_due{instance="n1",code="vm-new",subject="web",severity="warning"}', values: '1x30'}
    promql_expr_test:
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="InquestFinding",cluster="c",code="false-fence",subject="n2/bmc",severity="page"}', value: 1}
          - {labels: '{alertname="InquestFinding",cluster="c",code="vm-new",subject="web",severity="ticket"}', value: 1}

  - name: "InquestFinding is silent: the delay of the code has not passed"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x30'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x30'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x30'}
      - {series: 'inquest_finding_due{instance="n1",code="pool-full",subject="rbd",severity="warning"}', values: '0x30'}
    promql_expr_test:
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: "InquestFinding is silent: InquestNodeLost pages for it"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x30'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x30'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x30'}
      - {series: 'inquest_finding_due{instance="n1",code="node-failed",subject="n2",severity="critical"}', values: '1x30'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n2",verdict="lost"}', values: '1x30'}
    promql_expr_test:
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="InquestNodeLost",cluster="c",node="n2",verdict="lost",severity="page"}', value: 1}

  - name: "InquestFinding is silent: InquestNodeLost is pending"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x30'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x30'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x30'}
      - {series: 'inquest_finding_due{instance="n1",code="node-failed",subject="n2",severity="critical"}', values: '1x30'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n2",verdict="lost"}', values: '1x30'}
    promql_expr_test:
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 90s
        exp_samples: []

  - name: "InquestFinding fires: InquestNodeLost is about another node"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x30'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x30'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x30'}
      - {series: 'inquest_finding_due{instance="n1",code="node-failed",subject="n3",severity="critical"}', values: '1x30'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n2",verdict="lost"}', values: '1x30'}
    promql_expr_test:
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="InquestNodeLost",cluster="c",node="n2",verdict="lost",severity="page"}', value: 1}
          - {labels: '{alertname="InquestFinding",cluster="c",code="node-failed",subject="n3",severity="page"}', value: 1}

  - name: "InquestFinding is silent: InquestNoQuorum pages for it"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x30'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x30'}
      - {series: 'inquest_finding_due{instance="n1",code="no-quorum",subject="n1",severity="critical"}', values: '1x30'}
      - {series: 'inquest_quorate{instance="n1"}', values: '0x30'}
    promql_expr_test:
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="InquestNoQuorum",cluster="c",severity="page"}', value: 1}

  - name: "InquestFinding is silent: InquestPathDegrading tells of the small MTU"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x30'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x30'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x30'}
      - {series: 'inquest_finding_due{instance="n1",code="path-mtu",subject="lan-a",severity="warning"}', values: '1x30'}
      - {series: 'inquest_path_warning{instance="n1",path="lan-a",cause="mtu"}', values: '1x30'}
    promql_expr_test:
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="InquestPathDegrading",cluster="c",path="lan-a",cause="mtu",severity="ticket"}', value: 1}
