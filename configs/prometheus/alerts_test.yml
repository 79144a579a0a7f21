# Unit tests for the alerting rules. Run: promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 15s

tests:
  - name: a healthy cluster raises no alert
    interval: 15s
    input_series:
      - {series: 'fairlead_cluster_quorum{job="edi", instance="a"}', values: '1x80'}
      - {series: 'fairlead_cluster_quorum{job="edi", instance="b"}', values: '1x80'}
      - {series: 'fairlead_node_state{job="edi", instance="a", node="b", state="dead"}', values: '0x80'}
      - {series: 'fairlead_node_state{job="edi", instance="a", node="b", state="alive"}', values: '1x80'}
      - {series: 'fairlead_group_owners{job="edi", instance="a", group="in"}', values: '1x80'}
      - {series: 'fairlead_group_planned{job="edi", instance="a", group="in"}', values: '0x80'}
      - {series: 'fairlead_group_failed{job="edi", instance="a", group="in"}', values: '0x80'}
      - {series: 'fairlead_location_missing{job="edi", instance="a", location="orders"}', values: '0x80'}
    alert_rule_test: &silence
      - {eval_time: 10m, alertname: FairleadGroupWithoutOwner}
      - {eval_time: 10m, alertname: FairleadGroupActsTwice}
      - {eval_time: 10m, alertname: FairleadQuorumLost}
      - {eval_time: 10m, alertname: FairleadNodeCutOff}
      - {eval_time: 10m, alertname: FairleadMetricsMissing}
      - {eval_time: 10m, alertname: FairleadNodeNotAlive}
      - {eval_time: 10m, alertname: FairleadHostFailed}
      - {eval_time: 10m, alertname: FairleadItemsSuspended}
      - {eval_time: 10m, alertname: FairleadExpectedMissing}
      - {eval_time: 10m, alertname: FairleadNeedsAttention}
      - {eval_time: 10m, alertname: FairleadPortDown}
      - {eval_time: 10m, alertname: FairleadLeaseLost}

  - name: muted objects raise no alert
    interval: 15s
    input_series:
      - {series: 'fairlead_cluster_quorum{job="edi", instance="a"}', values: '1x80'}
      - {series: 'fairlead_cluster_quorum{job="edi", instance="b"}', values: '0x80'}
      - {series: 'fairlead_node_info{job="edi", instance="b", node="b"}', values: '1x80'}
      - {series: 'fairlead_node_state{job="edi", instance="a", node="b", state="dead"}', values: '1x80'}
      - {series: 'fairlead_node_leases_lost_total{job="edi", instance="b"}', values: '0+1x80'}
      - {series: 'fairlead_group_owners{job="edi", instance="a", group="in"}', values: '0x80'}
      - {series: 'fairlead_group_failed{job="edi", instance="a", group="out"}', values: '1x80'}
      - {series: 'fairlead_location_suspended{job="edi", instance="a", location="orders"}', values: '1x80'}
      - {series: 'fairlead_location_missing{job="edi", instance="a", location="orders"}', values: '1x80'}
      - {series: 'fairlead_port_down{job="edi", instance="a", port="bank"}', values: '1x80'}
      - {series: 'fairlead_node_muted{job="edi", instance="a", node="b"}', values: '1x80'}
      - {series: 'fairlead_group_muted{job="edi", instance="a", group="in"}', values: '1x80'}
      - {series: 'fairlead_group_muted{job="edi", instance="a", group="out"}', values: '1x80'}
      - {series: 'fairlead_location_muted{job="edi", instance="a", location="orders"}', values: '1x80'}
      - {series: 'fairlead_port_muted{job="edi", instance="a", port="bank"}', values: '1x80'}
    alert_rule_test: *silence

  - name: draining and restarting a group's only node raises no alert
    interval: 15s
    input_series:
      - {series: 'fairlead_cluster_quorum{job="edi", instance="a"}', values: '1x80'}
      - {series: 'fairlead_cluster_quorum{job="edi", instance="b"}', values: '1x10 _x20 1x50'}
      - {series: 'fairlead_node_state{job="edi", instance="a", node="b", state="draining"}', values: '0x5 1x5 0x70'}
      - {series: 'fairlead_node_state{job="edi", instance="a", node="b", state="left"}', values: '0x10 1x20 0x50'}
      - {series: 'fairlead_node_state{job="edi", instance="a", node="b", state="dead"}', values: '0x80'}
      - {series: 'fairlead_group_owners{job="edi", instance="a", group="in"}', values: '1x5 0x40 1x35'}
      - {series: 'fairlead_group_planned{job="edi", instance="a", group="in"}', values: '0x5 1x40 0x35'}
      - {series: 'fairlead_node_leases_lost_total{job="edi", instance="b"}', values: '0x10 _x20 0x50'}
    alert_rule_test: *silence

  - name: each alert fires for its condition
    interval: 15s
    input_series:
      - {series: 'fairlead_cluster_quorum{job="edi", instance="a"}', values: '1x80'}
      - {series: 'fairlead_cluster_quorum{job="edi", instance="c"}', values: '0x80'}
      - {series: 'fairlead_cluster_quorum{job="lost", instance="x"}', values: '0x80'}
      - {series: 'fairlead_node_state{job="edi", instance="a", node="b", state="dead"}', values: '1x80'}
      - {series: 'fairlead_group_owners{job="edi", instance="a", group="in"}', values: '0x80'}
      - {series: 'fairlead_group_failed{job="edi", instance="a", group="mail"}', values: '1x80'}
      - {series: 'fairlead_group_acting{job="edi", instance="a", group="out"}', values: '1x80'}
      - {series: 'fairlead_group_acting{job="edi", instance="c", group="out"}', values: '1x80'}
      - {series: 'fairlead_location_suspended{job="edi", instance="a", location="orders"}', values: '3x80'}
      - {series: 'fairlead_location_missing{job="edi", instance="a", location="orders"}', values: '1x80'}
      - {series: 'fairlead_attention{job="edi", instance="a", kind="location", name="orders"}', values: '2x80'}
      - {series: 'fairlead_port_down{job="edi", instance="a", port="erp"}', values: '1x80'}
      - {series: 'fairlead_node_leases_lost_total{job="edi", instance="a"}', values: '0x20 1x60'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="FairleadGroupWithoutOwner"}', value: 1}
          - {labels: '{alertname="FairleadGroupActsTwice"}', value: 1}
          - {labels: '{alertname="FairleadQuorumLost"}', value: 1}
          - {labels: '{alertname="FairleadNodeCutOff"}', value: 1}
          - {labels: '{alertname="FairleadNodeNotAlive"}', value: 1}
          - {labels: '{alertname="FairleadHostFailed"}', value: 1}
          - {labels: '{alertname="FairleadItemsSuspended"}', value: 1}
          - {labels: '{alertname="FairleadExpectedMissing"}', value: 1}
          - {labels: '{alertname="FairleadNeedsAttention"}', value: 1}
          - {labels: '{alertname="FairleadPortDown"}', value: 1}
          - {labels: '{alertname="FairleadLeaseLost"}', value: 1}
