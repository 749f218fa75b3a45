# Run by tests/dashboards/run, or by hand: promtool test rules dashboards/prometheus/tests/*.yml
# Alerts about paths, bonds and cards.
# Each case says what it means in its name, and expects every alert that fires at that time, and no other.

rule_files:
  - ../inquest.rules.yml
  - ../inquest.alerts.yml

evaluation_interval: 15s

tests:
  - name: "InquestPathDead fires: nobody hears anybody on lan-a"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n3"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n3",instance="n3"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n3"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="InquestPathDead",cluster="c",path="lan-a",kind="udp"}', value: 1}

  - name: "InquestPathDead is silent: a switch boots for a minute and a half"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n3"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n3",instance="n3"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n3"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '0x6 1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-a",kind="udp"}', values: '0x6 1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-a",kind="udp"}', values: '0x6 1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-a",kind="udp"}', values: '0x6 1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-a",kind="udp"}', values: '0x6 1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-a",kind="udp"}', values: '0x6 1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []

  - name: "InquestOwnLinkDown is silent: a witness that was never on this path"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="w"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="w",instance="w"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="w"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="ib",kind="rdma"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="w",path="lan",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="w",peer="n1",path="lan",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_local_up{instance="w",path="ib",kind="rdma"}', values: '0x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []

  - name: "InquestOwnLinkDown fires: the cable of n3 is out"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n3"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n3",instance="n3"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n3"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_local_up{instance="n3",path="lan-a",kind="udp"}', values: '0x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="InquestOwnLinkDown",cluster="c",node="n3",path="lan-a",kind="udp"}', value: 1}

  - name: "InquestOwnLinkDown is silent: all cables of lan-a have lost their switch"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n3"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n3",instance="n3"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n3"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_local_up{instance="n1",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_local_up{instance="n2",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_local_up{instance="n3",path="lan-a",kind="udp"}', values: '0x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="InquestPathDead",cluster="c",path="lan-a",kind="udp"}', value: 1}

  - name: "InquestNodeOffPath fires: its link is up, and it is not heard"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n3"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n3",instance="n3"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n3"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_local_up{instance="n3",path="lan-a",kind="udp"}', values: '1x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="InquestNodeOffPath",cluster="c",node="n3",path="lan-a",kind="udp"}', value: 1}

  - name: "InquestNodeOffPath is silent: n3 is lost: the network is well"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n3"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n3",instance="n3"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n3"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-b",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-b",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n3",verdict="fenced"}', values: '1x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="InquestNodeFenced",cluster="c",node="n3"}', value: 1}

  - name: "InquestPathCut fires: n1 and n3 hear n2, and not each other"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n3"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n3",instance="n3"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n3"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="InquestPathCut",cluster="c",path="lan-a",kind="udp"}', value: 1}

  - name: "InquestPathCut is silent: all of it is one node, which has an alert of its own"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n3"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n3",instance="n3"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n3"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-a",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-a",kind="udp"}', values: '0x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n1",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n2",peer="n3",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n1",path="lan-b",kind="udp"}', values: '1x14'}
      - {series: 'inquest_path_up{instance="n3",peer="n2",path="lan-b",kind="udp"}', values: '1x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="InquestNodeOffPath",cluster="c",node="n3",path="lan-a",kind="udp"}', value: 1}

  - name: "InquestPathFlapping fires: six times in as many minutes"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_path_flaps_total{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '0+1x6 6x10'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="InquestPathFlapping",cluster="c",path="lan-a"}', value: 1}

  - name: "InquestPathFlapping is silent: n2 boots twice"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_path_flaps_total{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '0 0 1 1 1 1 2 2x10'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: []

  - name: "InquestPathLoss fires: a bad cable: five in a hundred"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x62'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x62'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x62'}
      - {series: 'inquest_path_loss_ratio{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '0.05x62'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="InquestPathLoss",cluster="c",path="lan-a"}', value: 1}

  - name: "InquestPathLoss is silent: a burst"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x62'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x62'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x62'}
      - {series: 'inquest_path_loss_ratio{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '0x4 0.2x2 0x62'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []

  - name: "InquestPathFlapping is silent: n2 dies four times"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x30'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x30'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x30'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n2",verdict="lost"}', values: '0 1 0 1 0 1 0 1 0x20'}
      - {series: 'inquest_path_flaps_total{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '0 1 1 2 2 3 3 4x20'}
    promql_expr_test:
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []

  - name: "InquestPathFlapping fires: towards n3, although n2 was dead"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x30'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x30'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x30'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n2",verdict="lost"}', values: '0 1 0x20'}
      - {series: 'inquest_path_flaps_total{instance="n1",peer="n3",path="lan-a",kind="udp"}', values: '0+1x20'}
    promql_expr_test:
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="InquestPathFlapping",cluster="c",path="lan-a",severity="ticket"}', value: 1}

  - name: "InquestPathLoss is silent: not even pending after n2 was dead"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x30'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x30'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x30'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n2",verdict="lost"}', values: '0 1x3 0x20'}
      - {series: 'inquest_path_loss_ratio{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '0 1x3 0.3 0x20'}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 9m
        exp_samples: []

  - name: "InquestBusLinkDown fires: a firewall knows only the port of the beats"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x26'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x26'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x26'}
      - {series: 'inquest_bus_link_up{instance="n1",peer="n2",path="lan-a"}', values: '0x26'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '1x26'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-a",kind="udp"}', values: '1x26'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x26'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x26'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x26'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="InquestBusLinkDown",cluster="c",path="lan-a"}', value: 1}

  - name: "InquestBusLinkDown is silent: the path is down as a whole"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x26'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x26'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x26'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x26'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x26'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x26'}
      - {series: 'inquest_bus_link_up{instance="n1",peer="n2",path="lan-a"}', values: '0x26'}
      - {series: 'inquest_path_up{instance="n1",peer="n2",path="lan-a",kind="udp"}', values: '0x26'}
      - {series: 'inquest_path_up{instance="n2",peer="n1",path="lan-a",kind="udp"}', values: '0x26'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="InquestPathDead",cluster="c",path="lan-a",kind="udp"}', value: 1}

  - name: "InquestBondLegDown fires: on three nodes at once it is one alert"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x14'}
      - {series: 'up{job="inquest",instance="n3"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n3",instance="n3"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n3"}', values: '1x14'}
      - {series: 'inquest_bond_leg_up{instance="n1",bond="bond0",leg="eth1"}', values: '0x14'}
      - {series: 'inquest_bond_leg_up{instance="n2",bond="bond0",leg="eth1"}', values: '0x14'}
      - {series: 'inquest_bond_leg_up{instance="n3",bond="bond0",leg="eth1"}', values: '0x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="InquestBondLegDown",cluster="c"}', value: 1}

  - name: "InquestBondLegDown is silent: the leg that is not in use is well"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'inquest_bond_leg_up{instance="n1",bond="bond0",leg="eth1"}', values: '1x14'}
      - {series: 'inquest_bond_leg_in_use{instance="n1",bond="bond0",leg="eth1"}', values: '0x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []

  - name: "InquestLinkErrors fires: one a second"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x122'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x122'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x122'}
      - {series: 'inquest_link_errors_total{instance="n1",link="eth0",direction="in"}', values: '0+15x122'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="InquestLinkErrors",cluster="c",node="n1"}', value: 1}

  - name: "InquestLinkErrors is silent: a plug was pulled and put in again"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x122'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x122'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x122'}
      - {series: 'inquest_link_errors_total{instance="n1",link="eth0",direction="in"}', values: '0x4 90x122'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: "InquestHcaPortDown fires: it was up this week"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x26'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x26'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x26'}
      - {series: 'inquest_hca_port_up{instance="n1",device="mlx5_0",port="1"}', values: '1x9 0x26'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="InquestHcaPortDown",cluster="c"}', value: 1}

  - name: "InquestHcaPortDown is silent: the second port was never used"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x26'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x26'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x26'}
      - {series: 'inquest_hca_port_up{instance="n1",device="mlx5_0",port="2"}', values: '0x26'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: []

  - name: "InquestHcaPortErrors fires: one a second"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x122'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x122'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x122'}
      - {series: 'inquest_hca_port_errors_total{instance="n1",device="mlx5_0",port="1",kind="symbol_error"}', values: '0+15x122'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="InquestHcaPortErrors",cluster="c",node="n1"}', value: 1}

  - name: "InquestHcaPortErrors is silent: a few from long ago"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x122'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x122'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x122'}
      - {series: 'inquest_hca_port_errors_total{instance="n1",device="mlx5_0",port="1",kind="symbol_error"}', values: '17x122'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: "InquestPathDegrading fires: a port stays slow"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x20'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x20'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x20'}
      - {series: 'inquest_path_warning{instance="n1",path="lan-a",cause="loss"}', values: '0x20'}
      - {series: 'inquest_path_warning{instance="n1",path="lan-a",cause="speed"}', values: '1x20'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="InquestPathDegrading",cluster="c",path="lan-a",cause="speed"}', value: 1}

  - name: "InquestPathDegrading is silent: the warning is two minutes old"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x20'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x20'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x20'}
      - {series: 'inquest_path_warning{instance="n1",path="lan-a",cause="loss"}', values: '0x20'}
      - {series: 'inquest_path_warning{instance="n1",path="lan-a",cause="speed"}', values: '0x8 1x12'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
