# Run by tests/dashboards/run, or by hand: promtool test rules dashboards/prometheus/tests/*.yml
# Alerts about guarded VMs.
# Each case says what it means in its name, and expects every alert that fires at that time, and no other.

rule_files:
  - ../inquest.rules.yml
  - ../inquest.alerts.yml

evaluation_interval: 15s

tests:
  - name: "InquestVmsFailed fires: two of them are one alert"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_vm_state{instance="n1",vm="web",state="failed"}', values: '1x10'}
      - {series: 'inquest_vm_state{instance="n1",vm="db",state="failed"}', values: '1x10'}
      - {series: 'inquest_vm_state{instance="n1",vm="mail",state="running"}', values: '1x10'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="InquestVmsFailed",cluster="c"}', value: 1}

  - name: "InquestVmsFailed is silent: stopped by a person"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_vm_state{instance="n1",vm="web",state="stopped"}', values: '1x10'}
      - {series: 'inquest_vm_state{instance="n1",vm="web",state="failed"}', values: '0x10'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []

  - name: "InquestServiceDown fires: once for two VMs without their storage"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_vm_findings{instance="n1",vm="web"}', values: '1x10'}
      - {series: 'inquest_vm_finding_info{instance="n1",vm="web",kind="storage-lost"}', values: '1x10'}
      - {series: 'inquest_vm_findings{instance="n1",vm="db"}', values: '1x10'}
      - {series: 'inquest_vm_finding_info{instance="n1",vm="db",kind="storage-lost"}', values: '1x10'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="InquestServiceDown",cluster="c",kind="storage-lost"}', value: 1}

  - name: "InquestServiceDown is silent: the VM is recovered within a minute"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_vm_findings{instance="n1",vm="web"}', values: '0x3 1x2 0x4'}
      - {series: 'inquest_vm_finding_info{instance="n1",vm="web",kind="storage-lost"}', values: '_x4 1x2 stale'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []

  - name: "InquestVmsAtRisk fires: a finding lasts"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_vm_findings{instance="n1",vm="web"}', values: '1x10'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="InquestVmsAtRisk",cluster="c"}', value: 1}

  - name: "InquestVmsAtRisk is silent: a finding that has just begun"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_vm_findings{instance="n1",vm="web"}', values: '0x6 1x3'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []

  - name: "InquestVmsWaiting fires: no node has room"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x26'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x26'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x26'}
      - {series: 'inquest_vm_state{instance="n1",vm="web",state="waiting"}', values: '1x26'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="InquestVmsWaiting",cluster="c"}', value: 1}

  - name: "InquestVmsWaiting is silent: a failover that takes a minute"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x26'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x26'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x26'}
      - {series: 'inquest_vm_state{instance="n1",vm="web",state="waiting"}', values: '1x3 0x26'}
      - {series: 'inquest_vm_state{instance="n1",vm="web",state="starting"}', values: '0x3 1 0x26'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: []

  - name: "InquestVmsPaused fires: its disk does not answer"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'inquest_vm_state{instance="n1",vm="web",state="paused"}', values: '1x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="InquestVmsPaused",cluster="c"}', value: 1}

  - name: "InquestVmsPaused is silent: a hiccup of the storage"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x14'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x14'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x14'}
      - {series: 'inquest_vm_state{instance="n1",vm="web",state="paused"}', values: '1x4 0x14'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []

  - name: "InquestVmsUnknown fires: libvirt of its node hangs"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x46'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x46'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x46'}
      - {series: 'inquest_vm_state{instance="n1",vm="web",state="unknown"}', values: '1x46'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="InquestVmsUnknown",cluster="c"}', value: 1}

  - name: "InquestVmsUnknown is silent: its node is lost, which says it all"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x46'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x46'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x46'}
      - {series: 'inquest_vm_state{instance="n1",vm="web",state="unknown"}', values: '1x46'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n3",verdict="lost"}', values: '1x46'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="InquestNodeLost",cluster="c",node="n3"}', value: 1}

  - name: "InquestVmRestarts fires: four times, as both nodes know"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x22'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x22'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x22'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x22'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x22'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x22'}
      - {series: 'inquest_vm_starts_total{instance="n1",vm="web"}', values: '7 7 8x3 9x3 10x3 11x22'}
      - {series: 'inquest_vm_starts_total{instance="n2",vm="web"}', values: '7 7 8x3 9x3 10x3 11x22'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="InquestVmRestarts",cluster="c",vm="web"}', value: 1}

  - name: "InquestVmRestarts is silent: a failover, and back, as both nodes know"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x22'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x22'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x22'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x22'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x22'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x22'}
      - {series: 'inquest_vm_starts_total{instance="n1",vm="web"}', values: '7 7 8x8 9x22'}
      - {series: 'inquest_vm_starts_total{instance="n2",vm="web"}', values: '7 7 8x8 9x22'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: "InquestVmRestarts is silent: moved out of the way while nodes are worked on"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x22'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x22'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x22'}
      - {series: 'up{job="inquest",instance="n2"}', values: '1x22'}
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x22'}
      - {series: 'inquest_quorate{instance="n2"}', values: '1x22'}
      - {series: 'inquest_vm_starts_total{instance="n1",vm="web"}', values: '7 7 8x3 9x3 10x3 11x22'}
      - {series: 'inquest_vm_starts_total{instance="n2",vm="web"}', values: '7 7 8x3 9x3 10x3 11x22'}
      - {series: 'inquest_maintenance{instance="n1",node="n2"}', values: '1x12 0x22'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: "InquestVmsHomeless fires: all nodes are there, and too full"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x37'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x37'}
      - {series: 'inquest_vm_homeless_if_lost{instance="n1",node="n2"}', values: '2x37'}
      - {series: 'inquest_vm_homeless_if_lost{instance="n1",node="n1"}', values: '0x37'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="InquestVmsHomeless",cluster="c"}', value: 1}

  - name: "InquestVmsHomeless is silent: because n3 is off already"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x37'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x37'}
      - {series: 'inquest_vm_homeless_if_lost{instance="n1",node="n2"}', values: '2x37'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n3",verdict="fenced"}', values: '1x37'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="InquestNodeFenced",cluster="c",node="n3"}', value: 1}

  - name: "InquestVmsDown fires: a VM has passed its bound"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_vm_down_seconds{instance="n1",vm="web"}', values: '0x4 150+15x5'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="InquestVmsDown",cluster="c"}', value: 1}

  - name: "InquestVmsDown is silent: only a node with an old ledger misses the VM"
    interval: 15s
    input_series:
      - {series: 'inquest_node_info{cluster="c",node="n2",instance="n2"}', values: '1x10'}
      - {series: 'inquest_vm_down_seconds{instance="n2",vm="web"}', values: '150+15x10'}
      - {series: 'up{job="inquest",instance="n1"}', values: '1x10'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x10'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x10'}
      - {series: 'inquest_vm_down_seconds{instance="n1",vm="web"}', values: '0x10'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
