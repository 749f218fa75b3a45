# Run by tests/dashboards/run, or by hand: promtool test rules dashboards/prometheus/tests/*.yml
# Alerts about fence devices and watchdogs.
# Each case says what it means in its name, and expects every alert that fires at that time, and no other.

rule_files:
  - ../inquest.rules.yml
  - ../inquest.alerts.yml

evaluation_interval: 15s

tests:
  - name: "InquestNodeUnfenceable fires: its BMC has not answered for ten minutes"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x46'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x46'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x46'}
      - {series: 'inquest_node_fenceable{instance="n1",node="n3",state="unfenceable"}', values: '1x46'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="InquestNodeUnfenceable",cluster="c",node="n3"}', value: 1}

  - name: "InquestNodeUnfenceable is silent: the BMC restarts"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x46'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x46'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x46'}
      - {series: 'inquest_node_fenceable{instance="n1",node="n3",state="unfenceable"}', values: '1x16 0x46'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: []

  - name: "InquestNodeUnfenceable is silent: it is off already, and its BMC with it"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x46'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x46'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x46'}
      - {series: 'inquest_node_fenceable{instance="n1",node="n3",state="unfenceable"}', values: '1x46'}
      - {series: 'inquest_peer_verdict{instance="n1",peer="n3",verdict="fenced"}', values: '1x46'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="InquestNodeFenced",cluster="c",node="n3"}', value: 1}

  - name: "InquestFirstFenceLevelFails fires: only the power strip would do"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x37'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_fenceable{instance="n1",node="n3",state="later-level"}', values: '1x37'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="InquestFirstFenceLevelFails",cluster="c",node="n3"}', value: 1}

  - name: "InquestFirstFenceLevelFails is silent: for ten minutes"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x37'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_fenceable{instance="n1",node="n3",state="later-level"}', values: '1x10 0x37'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: []

  - name: "InquestFenceabilityUnknown fires: nobody looks"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x37'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_fenceable{instance="n1",node="n3",state="unknown"}', values: '1x37'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="InquestFenceabilityUnknown",cluster="c",node="n3"}', value: 1}

  - name: "InquestFenceabilityUnknown is silent: it has no device, and was never meant to"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x37'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x37'}
      - {series: 'inquest_node_fenceable{instance="n1",node="n3",state="unplanned"}', values: '1x37'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: []

  - name: "InquestFenceDeviceSlow fires: every login is slow"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x52'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x52'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x52'}
      - {series: 'inquest_fence_slow{instance="n1",node="n3",device="bmc-n3"}', values: '1x52'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples:
          - {labels: '{alertname="InquestFenceDeviceSlow",cluster="c",node="n3"}', value: 1}

  - name: "InquestFenceDeviceSlow is silent: one slow probe, 32 minutes before the next"
    interval: 1m
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x52'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x52'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x52'}
      - {series: 'inquest_fence_slow{instance="n1",node="n3",device="bmc-n3"}', values: '0x18 1x31 0x1'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: []

  - name: "InquestFenceDeviceFailed fires: the BMC did not answer"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x22'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x22'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x22'}
      - {series: 'inquest_fence_attempts_total{instance="n1",node="n3",device="bmc-n3",result="failed"}', values: '_x8 1x22'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="InquestFenceDeviceFailed",cluster="c",node="n3"}', value: 1}

  - name: "InquestFenceDeviceFailed is silent: it has switched the node off"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x22'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x22'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x22'}
      - {series: 'inquest_fence_attempts_total{instance="n1",node="n3",device="bmc-n3",result="failed"}', values: '0x22'}
      - {series: 'inquest_fence_attempts_total{instance="n1",node="n3",device="bmc-n3",result="done"}', values: '0x8 1x22'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: "InquestFencingSlow fires: five minutes until a level worked"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x22'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x22'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x22'}
      - {series: 'inquest_fence_duration_seconds_sum{instance="n1",node="n3"}', values: '_x8 300x22'}
      - {series: 'inquest_fence_duration_seconds_count{instance="n1",node="n3"}', values: '_x8 1x22'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="InquestFencingSlow",cluster="c",node="n3"}', value: 1}

  - name: "InquestFencingSlow is silent: forty seconds: the watchdog was waited for"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x22'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x22'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x22'}
      - {series: 'inquest_fence_duration_seconds_sum{instance="n1",node="n3"}', values: '0x8 40x22'}
      - {series: 'inquest_fence_duration_seconds_count{instance="n1",node="n3"}', values: '0x8 1x22'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: "InquestWatchdogClosed fires: another program has taken it"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x42'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x42'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x42'}
      - {series: 'inquest_armed{instance="n1"}', values: '1x42'}
      - {series: 'inquest_watchdog_open{instance="n1"}', values: '1x8 0x42'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="InquestWatchdogClosed",cluster="c",node="n1"}', value: 1}

  - name: "InquestWatchdogClosed is silent: a witness has none"
    interval: 15s
    input_series:
      - {series: 'up{job="inquest",instance="n1"}', values: '1x42'}
      - {series: 'inquest_node_info{cluster="c",node="n1",instance="n1"}', values: '1x42'}
      - {series: 'inquest_quorate{instance="n1"}', values: '1x42'}
      - {series: 'inquest_armed{instance="n1"}', values: '1x42'}
      - {series: 'inquest_watchdog_open{instance="n1"}', values: '0x42'}
    promql_expr_test:
      - expr: count without (alertstate, severity, leg, device, port, link, reason, verdict) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
