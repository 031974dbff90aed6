# Alert rules for Prometheus. docs/operating/monitoring.md says how to install them; tests/tool/http_alerts.yml tests them.
# The labels job, namespace and cluster together identify a cluster, since several clusters may have one name.
groups:
  - name: artillery
    rules:
      - alert: ArtilleryAgentDown
        expr: up{job=~".*artillery.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer. Check that its agent runs with --http."

      # For the next alert. A subquery would compute six hours of these times anew at each evaluation.
      - record: instance:artillery_agent_ready:timestamp
        expr: timestamp(artillery_agent_ready)

      - alert: ArtilleryAllAgentsDown
        # The second part finds a cluster that shares its job with others, or whose targets service discovery has removed.
        # Its last `unless` drops a former job or namespace: one of its agents has answered later, under other labels.
        # The job with the newest sample is never dropped. A job from before these rules were installed counts as time 0.
        expr: >
          max by (job, namespace) (up{job=~".*artillery.*"}) == 0
          or on (job, namespace)
          (max by (job, namespace, cluster) (last_over_time(artillery_agent_ready[6h]))
          unless on (job, namespace, cluster) artillery_agent_ready
          unless on (job, namespace, cluster) (
            max by (job, namespace, cluster) (
              0 * last_over_time(artillery_agent_ready{instance!=""}[6h])
              + on (instance, cluster, node) group_left max by (instance, cluster, node) (
                last_over_time(instance:artillery_agent_ready:timestamp[6h])
              )
            ) > max by (job, namespace, cluster) (
              last_over_time(instance:artillery_agent_ready:timestamp[6h]) or 0 * last_over_time(artillery_agent_ready[6h])
            )
          ))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No agent of {{ or $labels.cluster $labels.job }} answers. Start the agents, or check the network."

      - alert: ArtilleryChainDown
        expr: max by (job, namespace, cluster) (artillery_agent_ready) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No agent of {{ $labels.cluster }} serves writes. `artillery status` says why."

      - alert: ArtilleryAgentNotReady
        expr: >
          min by (job, namespace, cluster, node) (artillery_agent_ready) == 0
          and on (job, namespace, cluster) max by (job, namespace, cluster) (artillery_agent_ready) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} does not serve, but others do. Its /readyz says why."

      - alert: ArtilleryReplicasMissing
        # An agent that is cut off keeps an old view, so only those that serve count.
        expr: >
          max by (job, namespace, cluster) (
            (artillery_chain_replicas_expected - artillery_chain_replicas) and artillery_agent_ready == 1
          ) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} lacks {{ $value }} of its replicas. Start their agents, or spare ones."

      - alert: ArtilleryMajorityAtRisk
        expr: >
          count by (job, namespace, cluster) (
            artillery_chain_voters_present < artillery_chain_voters
            and artillery_chain_voters_present - 1 <= artillery_chain_voters / 2
          ) > count by (job, namespace, cluster) (artillery_chain_voters) / 2
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "One more failure can stop {{ $labels.cluster }}. Start the missing voter, or a new agent to replace it."

      - alert: ArtilleryChainsLackCopies
        # An agent that is cut off misses all others, so only those that serve count.
        expr: max by (job, namespace, cluster) (artillery_chains_short_of_copies and artillery_agent_ready == 1) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} chains of {{ $labels.cluster }} lack copies. Start the absent agents, or new ones."

      - alert: ArtilleryChainsUnavailable
        # Only the nodes of a chain see that its replicas run without data. An agent that is cut off does not count.
        expr: >
          min by (job, namespace, cluster) (artillery_chains_unavailable) > 0
          or max by (job, namespace, cluster) (
            artillery_node_finding{code="chain_unavailable"} and ignoring (code) artillery_chains_absent_nodes == 0
          ) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} chains of {{ $labels.cluster }} have no replica. `artillery status` names them. Start their agents."

      - alert: ArtilleryTableSilent
        expr: >
          count by (job, namespace, cluster) (rate(artillery_chains_table_errors_total[2m]) > 0 and artillery_chains_problem == 1) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The table of views of {{ $labels.cluster }} does not answer {{ $value }} agents. Check the root, or etcd."

      - alert: ArtilleryWrongTable
        expr: max by (job, namespace, cluster, node) (artillery_chains_wrong_table) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} has halted its chains: the table was emptied, replaced or restored. See `artillery status` there."

      - alert: ArtilleryMoveStuck
        # Each step of a move writes to the table, so a long series of moves raises no alert.
        expr: >
          max by (job, namespace, cluster) (min_over_time(artillery_chains_moving[1h])) > 0
          and sum by (job, namespace, cluster) (increase(artillery_chains_table_writes_total[1h])) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "No move in {{ $labels.cluster }} has ended for an hour. `artillery status` names the agents: check their logs and disks."

      - alert: ArtilleryChangeStuck
        # Each step of a resize or a replacement makes a view. The alert above covers the moves of shards.
        expr: >
          max by (job, namespace, cluster) (artillery_chain_changes_pending and artillery_agent_ready == 1) > 0
          unless max by (job, namespace, cluster) (increase(artillery_replication_views_total[5m])) > 0
          unless max by (job, namespace, cluster) (artillery_chains_moving) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Replicas or votes of {{ $labels.cluster }} have been out of place for an hour. `artillery status` shows what is pending."

      - alert: ArtilleryDiskTrouble
        expr: max by (job, namespace, cluster, node) (artillery_chain_disk_troubled) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.node }} is full, hangs or has failed. `artillery status` says what to do."

      - alert: ArtillerySlowReplica
        # Each agent reports all replicas. The range bridges the gaps of a host that is intermittently slow.
        expr: max by (job, namespace, cluster, replica) (max_over_time(artillery_replica_slow[3m])) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.replica }} is slow. Check its disk and its load. `artillery status` at any agent names the cause."

      - alert: ArtilleryDataSetAside
        expr: max by (job, namespace, cluster, node) (artillery_replication_alarms or artillery_chains_replica_alarms) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} held committed writes that the chain does not have. `artillery status` there says where they are."

      - alert: ArtilleryCriticalFinding
        expr: max by (job, namespace, cluster, node) (artillery_node_findings{severity="critical"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Calls fail or data is in danger at {{ $labels.node }}. `artillery status` at any agent shows the cause and the remedy."

      - alert: ArtilleryNeedsAttention
        # The second part is for agents up to 0.3, which have no findings.
        expr: >
          max by (job, namespace, cluster, node) (artillery_node_findings{severity="warning"}) > 0
          or max by (job, namespace, cluster, node) (artillery_agent_warnings + artillery_chain_troubled + artillery_chain_conflict) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "`artillery status` at {{ $labels.node }} shows a problem, and what to do."

      - alert: ArtilleryChainUnstable
        expr: max by (job, namespace, cluster) (increase(artillery_replication_views_total[30m])) > 30
        labels: {severity: warning}
        annotations:
          summary: "The chain of {{ $labels.cluster }} changes often. Look for an overloaded host or a lossy network."

      - alert: ArtilleryOperationsFail
        expr: >
          sum by (job, namespace, cluster, node) (
            rate(artillery_replication_client_timed_out_total[2m]) + rate(artillery_replication_client_outcomes_unknown_total[2m])
          ) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Reads or writes at {{ $labels.node }} keep timing out. See `artillery status` there and at the head."

      - alert: ArtillerySlowWrites
        expr: >
          histogram_quantile(0.99,
            sum by (job, namespace, cluster, node, le) (rate(artillery_agent_operation_duration_seconds_bucket{kind="write"}[5m]))
          ) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 1 % of the writes at {{ $labels.node }} take more than 0.5 s. Check the disks and the network."
