# Tests of the alert rules, for `promtool test rules`. Each series has one value per minute.
rule_files: [../../tools/packaging/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a restart of one agent raises no alert
    interval: 1m
    input_series:
      - {series: 'up{job="artillery", instance="a"}', values: 1x32}
      - {series: 'up{job="artillery", instance="c"}', values: 1 0 1x30}
      - {series: 'artillery_agent_ready{cluster="shop", node="a"}', values: 1 0 1x30}
      - {series: 'artillery_agent_ready{cluster="shop", node="c"}', values: 1 1 0 1x30}
      - {series: 'artillery_chain_replicas_expected{cluster="shop", node="a"}', values: 3x32}
      - {series: 'artillery_chain_replicas{cluster="shop", node="a"}', values: 3 2 2 2 3x30}
      - {series: 'artillery_chain_voters{cluster="shop", node="a"}', values: 3x32}
      - {series: 'artillery_chain_voters_present{cluster="shop", node="a"}', values: 3 2 3x30}
      - {series: 'artillery_replication_views_total{cluster="shop", node="a"}', values: 1 2 3 4x30}
      - {series: 'artillery_replication_client_timed_out_total{cluster="shop", node="a"}', values: 0 5x30}
      - {series: 'artillery_replication_client_outcomes_unknown_total{cluster="shop", node="a"}', values: 0 1x30}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 30m, exp_samples: []}

  - name: a replica that is slow by turns is named once, and one that was slow for a moment is not
    interval: 1m
    input_series:
      - {series: 'artillery_replica_slow{cluster="shop", node="a", replica="b"}', values: 1 0 1 0 1 0 1 0}
      - {series: 'artillery_replica_slow{cluster="shop", node="c", replica="b"}', values: 1 0 1 0 1 0 1 0}
      - {series: 'artillery_replica_slow{cluster="shop", node="a", replica="c"}', values: 1 0x7}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="ArtillerySlowReplica", alertstate="firing", severity="warning", cluster="shop", replica="b"}', value: 1}

  - name: one of three agents stays away
    interval: 1m
    input_series:
      - {series: 'up{job="artillery", instance="c"}', values: 0x20}
      - {series: 'up{job="other", instance="d"}', values: 0x20}
      - {series: 'artillery_agent_ready{cluster="shop", node="a"}', values: 1x20}
      - {series: 'artillery_chain_replicas_expected{cluster="shop", node="a"}', values: 3x20}
      - {series: 'artillery_chain_replicas{cluster="shop", node="a"}', values: 2x20}
      - {series: 'artillery_chain_voters{cluster="shop", node="a"}', values: 3x20}
      - {series: 'artillery_chain_voters_present{cluster="shop", node="a"}', values: 2x20}
      - {series: 'artillery_chain_voters{cluster="five", node="e"}', values: 5x20}
      - {series: 'artillery_chain_voters_present{cluster="five", node="e"}', values: 4x20}
    alert_rule_test:
      - eval_time: 3m
        alertname: ArtilleryAgentDown
        exp_alerts:
          - exp_labels: {severity: warning, job: artillery, instance: c}
            exp_annotations: {summary: "c does not answer. Check that its agent runs with --http."}
      - eval_time: 6m
        alertname: ArtilleryMajorityAtRisk
        exp_alerts:
          - exp_labels: {severity: critical, cluster: shop}
            exp_annotations: {summary: "One more failure can stop shop. Start the missing voter, or a new agent to replace it."}
      - eval_time: 11m
        alertname: ArtilleryReplicasMissing
        exp_alerts:
          - exp_labels: {severity: warning, cluster: shop}
            exp_annotations: {summary: "shop lacks 1 of its replicas. Start their agents, or spare ones."}

  - name: an agent that is not ready differs from a chain that is down
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{cluster="shop", node="a"}', values: 1x9 0x10}
      - {series: 'artillery_agent_ready{cluster="shop", node="b"}', values: 0x20}
    alert_rule_test:
      - {eval_time: 6m, alertname: ArtilleryChainDown, exp_alerts: []}
      - eval_time: 6m
        alertname: ArtilleryAgentNotReady
        exp_alerts:
          - exp_labels: {severity: warning, cluster: shop, node: b}
            exp_annotations: {summary: "b does not serve, but others do. Its /readyz says why."}
      - {eval_time: 18m, alertname: ArtilleryAgentNotReady, exp_alerts: []}
      - eval_time: 12m
        alertname: ArtilleryChainDown
        exp_alerts:
          - exp_labels: {severity: critical, cluster: shop}
            exp_annotations: {summary: "No agent of shop serves writes. `artillery status` says why."}

  # One outage for each rule, with all alerts that it raises.
  - name: all agents are dead, for longer than their last metrics count
    interval: 1m
    input_series:
      - {series: 'up{job="artillery", instance="a"}', values: 1x4 0x400}
      - {series: 'artillery_agent_ready{job="artillery", cluster="shop", node="a"}', values: 1x4 stale}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 400m
        exp_samples:
          - {labels: '{alertname="ArtilleryAllAgentsDown", severity="critical"}', value: 1}
          - {labels: '{alertname="ArtilleryAgentDown", severity="warning"}', value: 1}

  - name: all agents of one of the two clusters of a job are dead
    interval: 1m
    input_series:
      - {series: 'up{job="artillery", instance="a"}', values: 1x4 0x20}
      - {series: 'up{job="artillery", instance="b"}', values: 1x25}
      - {series: 'artillery_agent_ready{job="artillery", cluster="shop", node="a"}', values: 1x4 stale}
      - {series: 'artillery_agent_ready{job="artillery", cluster="other", node="b"}', values: 1x25}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="ArtilleryAllAgentsDown", severity="critical"}', value: 1}
          - {labels: '{alertname="ArtilleryAgentDown", severity="warning"}', value: 1}

  - name: all agents are dead, and service discovery has removed their targets
    interval: 1m
    input_series:
      - {series: 'up{job="artillery", instance="a"}', values: 1x4 stale}
      - {series: 'artillery_agent_ready{job="artillery", cluster="shop", node="a"}', values: 1x4 stale}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="ArtilleryAllAgentsDown", severity="critical"}', value: 1}

  - name: two of three agents are dead
    interval: 1m
    input_series:
      - {series: 'up{job="artillery", instance="a"}', values: 1x25}
      - {series: 'up{job="artillery", instance="b"}', values: 1x4 0x20}
      - {series: 'artillery_agent_ready{job="artillery", cluster="shop", node="a"}', values: 1x4 0x20}
      - {series: 'artillery_agent_ready{job="artillery", cluster="shop", node="b"}', values: 1x4 stale}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ArtilleryChainDown", severity="critical"}', value: 1}
          - {labels: '{alertname="ArtilleryAgentDown", severity="warning"}', value: 1}

  - name: one of three agents is dead
    interval: 1m
    input_series:
      - {series: 'up{job="artillery", instance="a"}', values: 1x25}
      - {series: 'up{job="artillery", instance="b"}', values: 0x25}
      - {series: 'artillery_agent_ready{cluster="shop", node="a"}', values: 1x25}
      - {series: 'artillery_chain_replicas_expected{cluster="shop", node="a"}', values: 3x25}
      - {series: 'artillery_chain_replicas{cluster="shop", node="a"}', values: 2x25}
      - {series: 'artillery_chain_voters{cluster="shop", node="a"}', values: 3x25}
      - {series: 'artillery_chain_voters_present{cluster="shop", node="a"}', values: 2x25}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ArtilleryMajorityAtRisk", severity="critical"}', value: 1}
          - {labels: '{alertname="ArtilleryReplicasMissing", severity="warning"}', value: 1}
          - {labels: '{alertname="ArtilleryAgentDown", severity="warning"}', value: 1}

  - name: one agent is cut off
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{job="artillery", cluster="shop", node="a"}', values: 1x25}
      - {series: 'artillery_agent_ready{job="artillery", cluster="shop", node="b"}', values: 0x25}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ArtilleryAgentNotReady", severity="warning"}', value: 1}

  - name: a disk is full
    interval: 1m
    input_series:
      - {series: 'artillery_chain_disk_troubled{cluster="shop", node="a"}', values: 1x25}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="ArtilleryDiskTrouble", severity="critical"}', value: 1}

  - name: a replica has set data aside
    interval: 1m
    input_series:
      - {series: 'artillery_replication_alarms{cluster="shop", node="a"}', values: 0 1}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="ArtilleryDataSetAside", severity="critical"}', value: 1}

  - name: only the node of a chain sees that it is dead
    interval: 1m
    input_series:
      - {series: 'artillery_chains_unavailable{cluster="shop", node="b"}', values: 0x25}
      - {series: 'artillery_chains_absent_nodes{cluster="shop", node="a"}', values: 0x25}
      - {series: 'artillery_node_finding{cluster="shop", node="a", code="chain_unavailable"}', values: 1x25}
      - {series: 'artillery_node_findings{cluster="shop", node="a", severity="critical"}', values: 1x25}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ArtilleryChainsUnavailable", severity="critical"}', value: 1}
          - {labels: '{alertname="ArtilleryCriticalFinding", severity="critical"}', value: 1}

  - name: no chain can be formed
    interval: 1m
    input_series:
      - {series: 'artillery_agent_warnings{cluster="shop", node="a"}', values: 0x25}
      - {series: 'artillery_chain_troubled{cluster="shop", node="a"}', values: 0x25}
      - {series: 'artillery_chain_conflict{cluster="shop", node="a"}', values: 1x25}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ArtilleryNeedsAttention", severity="warning"}', value: 1}

  - name: the chain changes twice a minute
    interval: 1m
    input_series:
      - {series: 'artillery_replication_views_total{cluster="shop", node="a"}', values: 0+2x25}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ArtilleryChainUnstable", severity="warning"}', value: 1}

  - name: operations time out
    interval: 1m
    input_series:
      - {series: 'artillery_replication_client_timed_out_total{cluster="shop", node="a"}', values: 0+3x25}
      - {series: 'artillery_replication_client_outcomes_unknown_total{cluster="shop", node="a"}', values: 0x25}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ArtilleryOperationsFail", severity="warning"}', value: 1}

  - name: one write in twenty is slow
    interval: 1m
    input_series:
      - {series: 'artillery_agent_operation_duration_seconds_bucket{cluster="shop", node="a", kind="write", le="0.5"}', values: 0+95x25}
      - {series: 'artillery_agent_operation_duration_seconds_bucket{cluster="shop", node="a", kind="write", le="1"}', values: 0+100x25}
      - {series: 'artillery_agent_operation_duration_seconds_bucket{cluster="shop", node="a", kind="write", le="+Inf"}', values: 0+100x25}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"}) > bool 0
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ArtillerySlowWrites", severity="warning"}', value: 1}

  - name: with many chains, a restart and a long series of moves raise no alert
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{cluster="shop", node="a"}', values: 1x80}
      - {series: 'artillery_chains_short_of_copies{cluster="shop", node="a"}', values: 0 3 3 3 0x76}
      - {series: 'artillery_chains_unavailable{cluster="shop", node="a"}', values: 0x80}
      - {series: 'artillery_chains_unavailable{cluster="shop", node="b"}', values: 4x80}
      - {series: 'artillery_chains_problem{cluster="shop", node="a"}', values: 0x80}
      - {series: 'artillery_chains_table_errors_total{cluster="shop", node="a"}', values: 0+1x80}
      - {series: 'artillery_chains_moving{cluster="shop", node="a"}', values: 2x80}
      - {series: 'artillery_chains_table_writes_total{cluster="shop", node="a"}', values: 0+1x80}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 70m
        exp_samples: []

  - name: chains lack copies, and their move does not end
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{cluster="shop", node="a"}', values: 1x80}
      - {series: 'artillery_chains_short_of_copies{cluster="shop", node="a"}', values: 3x80}
      - {series: 'artillery_chains_moving{cluster="shop", node="a"}', values: 0 2x80}
      - {series: 'artillery_chains_table_writes_total{cluster="shop", node="a"}', values: 7x80}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 70m
        exp_samples:
          - {labels: 'ALERTS{alertname="ArtilleryChainsLackCopies", alertstate="firing", severity="warning", cluster="shop"}', value: 1}
          - {labels: 'ALERTS{alertname="ArtilleryMoveStuck", alertstate="firing", severity="warning", cluster="shop"}', value: 1}

  - name: one resize is stuck, and another advances
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{cluster="shop", node="a"}', values: 1x80}
      - {series: 'artillery_chain_changes_pending{cluster="shop", node="a"}', values: 1x80}
      - {series: 'artillery_replication_views_total{cluster="shop", node="a"}', values: 4x80}
      - {series: 'artillery_agent_ready{cluster="large", node="e"}', values: 1x80}
      - {series: 'artillery_chain_changes_pending{cluster="large", node="e"}', values: 1x80}
      - {series: 'artillery_replication_views_total{cluster="large", node="e"}', values: 4x40 6x40}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 70m
        exp_samples:
          - {labels: 'ALERTS{alertname="ArtilleryChangeStuck", alertstate="firing", severity="warning", cluster="shop"}', value: 1}

  - name: a chain has no replica
    interval: 1m
    input_series:
      - {series: 'artillery_chains_unavailable{cluster="shop", node="a"}', values: 1x5}
      - {series: 'artillery_chains_unavailable{cluster="shop", node="b"}', values: 1x5}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="ArtilleryChainsUnavailable", alertstate="firing", severity="critical", cluster="shop"}', value: 1}

  - name: the table does not answer one agent, and is the wrong one for another
    interval: 1m
    input_series:
      - {series: 'artillery_chains_problem{cluster="shop", node="a"}', values: 1x6}
      - {series: 'artillery_chains_table_errors_total{cluster="shop", node="a"}', values: 0+9x6}
      - {series: 'artillery_chains_wrong_table{cluster="shop", node="b"}', values: 1x6}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="ArtilleryTableSilent", alertstate="firing", severity="critical", cluster="shop"}', value: 1}
          - {labels: 'ALERTS{alertname="ArtilleryWrongTable", alertstate="firing", severity="critical", cluster="shop", node="b"}', value: 1}

  # Jobs and namespaces change while the agents run. Each test lists all alerts that have fired at any time.
  - name: merged jobs raise no alert, up to the end of their last metrics
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{job="artillery-a", instance="a", cluster="shop", node="a"}', values: 1x10 stale}
      - {series: 'artillery_agent_ready{job="artillery-b", instance="b", cluster="shop", node="b"}', values: 1x10 stale}
      - {series: 'artillery_agent_ready{job="artillery", instance="a", cluster="shop", node="a"}', values: _x11 1x380}
      - {series: 'artillery_agent_ready{job="artillery", instance="b", cluster="shop", node="b"}', values: _x11 1x380}
    promql_expr_test:
      - expr: group by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[380m]))
        eval_time: 380m
        exp_samples: []

  - name: new target labels raise no alert, even if Prometheus restarts and marks nothing as stale
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{job="artillery", instance="a", cluster="shop", node="a"}', values: 1x10}
      - {series: 'artillery_agent_ready{job="artillery", namespace="live", pod="a", instance="a", cluster="shop", node="a"}', values: _x11 1x20}
    promql_expr_test:
      - expr: group by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples: []

  - name: a job that is replaced after an overlap raises no alert
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{job="artillery-old", instance="a", cluster="shop", node="a"}', values: 1x10 stale}
      - {series: 'artillery_agent_ready{job="artillery", instance="a", cluster="shop", node="a"}', values: 1x30}
    promql_expr_test:
      - expr: group by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples: []

  - name: a renamed job raises no alert for an agent that left before, or that changes its address later
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{job="artillery-old", instance="a", cluster="shop", node="a"}', values: 1x10 stale}
      - {series: 'artillery_agent_ready{job="artillery-old", instance="b", cluster="shop", node="b"}', values: 1x4 stale}
      - {series: 'artillery_agent_ready{job="artillery", instance="a", cluster="shop", node="a"}', values: _x11 1x4 stale}
      - {series: 'artillery_agent_ready{job="artillery", instance="a2", cluster="shop", node="a"}', values: _x16 1x20}
    promql_expr_test:
      - expr: group by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples: []

  - name: an outage after a rename is reported for the new job only
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{job="artillery-old", instance="a", cluster="shop", node="a"}', values: 1x10 stale}
      - {series: 'artillery_agent_ready{job="artillery", instance="a", cluster="shop", node="a"}', values: _x11 1x4 stale}
    promql_expr_test:
      - expr: group by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ArtilleryAllAgentsDown", job="artillery"}', value: 1}

  - name: an outage is reported after a rename was undone
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{job="artillery", instance="a", cluster="shop", node="a"}', values: 1x4 stale _x4 1x4 stale}
      - {series: 'artillery_agent_ready{job="artillery-old", instance="a", cluster="shop", node="a"}', values: _x5 1x4 stale}
    promql_expr_test:
      - expr: group by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ArtilleryAllAgentsDown", job="artillery"}', value: 1}

  - name: two jobs with the same agents do not hide each other's outage
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{job="artillery", instance="a", cluster="shop", node="a"}', values: 1x10 stale}
      - {series: 'artillery_agent_ready{job="artillery", instance="b", cluster="shop", node="b"}', values: 1x9 stale}
      - {series: 'artillery_agent_ready{job="artillery-old", instance="a", cluster="shop", node="a"}', values: 1x9 stale}
      - {series: 'artillery_agent_ready{job="artillery-old", instance="b", cluster="shop", node="b"}', values: 1x10 stale}
    promql_expr_test:
      - expr: group by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ArtilleryAllAgentsDown", job="artillery"}', value: 1}
          - {labels: '{alertname="ArtilleryAllAgentsDown", job="artillery-old"}', value: 1}

  - name: a new cluster with the same names at other addresses does not hide an outage
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{job="artillery", instance="a", cluster="shop", node="a"}', values: 1x10 stale}
      - {series: 'artillery_agent_ready{job="artillery-test", instance="a2", cluster="shop", node="a"}', values: _x11 1x20}
    promql_expr_test:
      - expr: group by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[30m]))
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ArtilleryAllAgentsDown", job="artillery"}', value: 1}

  # Clusters of one name differ in their namespace or their job.
  - name: a cluster that has lost all its targets is not hidden by others of its name
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{job="artillery", namespace="live", cluster="shop", node="a"}', values: 1x4 stale}
      - {series: 'artillery_agent_ready{job="artillery", namespace="test", cluster="shop", node="a"}', values: 1x10}
      - {series: 'artillery_agent_ready{job="artillery-east", cluster="shop", node="a"}', values: 1x4 stale}
      - {series: 'artillery_agent_ready{job="artillery-west", cluster="shop", node="a"}', values: 1x10}
    promql_expr_test:
      - expr: count by (alertname, job, namespace) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="ArtilleryAllAgentsDown", job="artillery", namespace="live"}', value: 1}
          - {labels: '{alertname="ArtilleryAllAgentsDown", job="artillery-east"}', value: 1}

  - name: a namespace whose agents never answered is not hidden by another
    interval: 1m
    input_series:
      - {series: 'up{job="artillery", namespace="live", instance="a"}', values: 0x5}
      - {series: 'up{job="artillery", namespace="test", instance="b"}', values: 1x5}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing", severity="critical"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="ArtilleryAllAgentsDown", namespace="live"}', value: 1}

  - name: a healthy cluster neither hides nor shares the problems of others of its name
    interval: 1m
    input_series:
      - {series: 'artillery_agent_ready{namespace="test", cluster="shop", node="a"}', values: 1x80}
      - {series: 'artillery_chain_voters{namespace="test", cluster="shop", node="a"}', values: 3x80}
      - {series: 'artillery_chain_voters_present{namespace="test", cluster="shop", node="a"}', values: 3x80}
      - {series: 'artillery_chains_unavailable{namespace="test", cluster="shop", node="a"}', values: 0x80}
      - {series: 'artillery_chains_table_writes_total{namespace="test", cluster="shop", node="a"}', values: 0+1x80}
      - {series: 'artillery_replication_views_total{namespace="test", cluster="shop", node="a"}', values: 4x40 6x40}
      - {series: 'artillery_agent_ready{namespace="down", cluster="shop", node="a"}', values: 0x80}
      - {series: 'artillery_chain_voters{namespace="down", cluster="shop", node="a"}', values: 3x80}
      - {series: 'artillery_chain_voters_present{namespace="down", cluster="shop", node="a"}', values: 1x80}
      - {series: 'artillery_chains_unavailable{namespace="down", cluster="shop", node="a"}', values: 1x80}
      - {series: 'artillery_chains_moving{namespace="down", cluster="shop", node="a"}', values: 1x80}
      - {series: 'artillery_chains_table_writes_total{namespace="down", cluster="shop", node="a"}', values: 7x80}
      - {series: 'artillery_agent_ready{namespace="stuck", cluster="shop", node="a"}', values: 1x80}
      - {series: 'artillery_chain_changes_pending{namespace="stuck", cluster="shop", node="a"}', values: 1x80}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="ArtilleryChainDown", namespace="down"}', value: 1}
          - {labels: '{alertname="ArtilleryMajorityAtRisk", namespace="down"}', value: 1}
          - {labels: '{alertname="ArtilleryChainsUnavailable", namespace="down"}', value: 1}
          - {labels: '{alertname="ArtilleryMoveStuck", namespace="down"}', value: 1}
          - {labels: '{alertname="ArtilleryChangeStuck", namespace="stuck"}', value: 1}
