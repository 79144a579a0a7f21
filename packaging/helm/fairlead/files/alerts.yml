# Example Prometheus alerting rules. docs/how-to/monitoring.md has the scrape configuration.
#
# Each node serves its own metrics at GET /metrics on listen.http. Use one job per
# cluster, because the rules distinguish clusters by the job label.
#
# Rules about ownership use only nodes that have a quorum. A partitioned node reports
# stale data.
#
# The rules stay quiet for objects muted with `fairlead alert mute`. Lost quorum and
# conflicting owners always fire.
#
# See docs/how-to/troubleshooting.md for what to do about each alert.
groups:
  - name: fairlead
    rules:
      # 30 seconds is longer than a failover in any profile. Failed groups have their own
      # alert below, and planned downtime is excluded.
      - alert: FairleadGroupWithoutOwner
        expr: |
          max by (job, group) (fairlead_group_owners and on (job, instance) fairlead_cluster_quorum == 1) == 0
            unless on (job, group) fairlead_group_failed == 1
            unless on (job, group) fairlead_group_planned == 1
            unless on (job, group) fairlead_group_muted
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'Group {{ $labels.group }} has no owner'
          description: 'Its hosts are not receiving or sending. Run `fairlead host show HOST` to see why each node cannot own it.'

      # This must never happen. Targets are scraped at different times, so the old owner
      # can briefly appear active after a change. Keep "for" longer than two scrape
      # intervals. `fairlead events --group GROUP` lists every change with its epoch.
      - alert: FairleadGroupActsTwice
        expr: sum by (job, group) (fairlead_group_acting) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Group {{ $labels.group }} is active on {{ $value }} nodes'
          description: 'Stop all of these nodes except the owner shown by `fairlead host list`, save their logs, and report a bug.'

      - alert: FairleadGroupOwnersImpossible
        expr: fairlead_group_owners != 0 and fairlead_group_owners != 1
        labels: {severity: critical}
        annotations:
          summary: 'The ledger of {{ $labels.instance }} shows {{ $value }} owners of group {{ $labels.group }}'
          description: 'Save the data directory of this node and report a bug.'

      # No node has a quorum, so all clustered hosts are stopped.
      - alert: FairleadQuorumLost
        expr: max by (job) (fairlead_cluster_quorum) == 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: 'Cluster {{ $labels.job }} has no quorum'
          description: 'Clustered hosts cannot run until a majority of the voters is reachable. Run `fairlead status` to see which nodes are missing.'

      # The rest of the cluster keeps running.
      - alert: FairleadNodeCutOff
        expr: |
          fairlead_cluster_quorum == 0 and on (job) max by (job) (fairlead_cluster_quorum) == 1
            unless on (job, instance) (fairlead_node_info and on (job, node) fairlead_node_muted)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot reach a majority of the voters'
          description: 'The other nodes have taken over its hosts. Check its network connection.'

      - alert: FairleadMetricsMissing
        expr: absent(fairlead_cluster_quorum)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'No node is reporting metrics'
          description: 'All nodes are down, or Prometheus cannot scrape them.'

      - alert: FairleadNodeNotAlive
        expr: |
          max by (job, node, state) (fairlead_node_state{state=~"dead|suspect|quarantined"} and on (job, instance) fairlead_cluster_quorum == 1) == 1
            unless on (job, node) fairlead_node_muted
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} is {{ $labels.state }}'
          description: 'The cluster has less failover capacity. Run `fairlead status` for the cause and the fix.'

      # A group has exceeded its failover limit. By default it tries another node every hour.
      - alert: FairleadHostFailed
        expr: |
          max by (job, group) (fairlead_group_failed) == 1
            unless on (job, group) fairlead_group_muted
        labels: {severity: critical}
        annotations:
          summary: 'The hosts of group {{ $labels.group }} have exceeded their failover limit'
          description: 'Run `fairlead host show HOST` for the cause, and `fairlead host reset HOST` to retry immediately.'

      - alert: FairleadItemsSuspended
        expr: |
          max by (job, location) (fairlead_location_suspended) > 0
            unless on (job, location) fairlead_location_muted
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Location {{ $labels.location }} has {{ $value }} suspended messages'
          description: 'They are not lost, but wait until you resume or discard them. Run `fairlead message list --state suspended` for the reasons.'

      # Based on a location's `expect` rules. It clears when enough items arrive.
      - alert: FairleadExpectedMissing
        expr: |
          max by (job, location) (fairlead_location_missing and on (job, instance) fairlead_cluster_quorum == 1) > 0
            unless on (job, location) fairlead_location_muted
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Expected items are overdue at location {{ $labels.location }}'
          description: 'Run `fairlead location show {{ $labels.location }}` to see what was due and how many items arrived.'

      # Any unplanned alert from `fairlead status` that lasts longer than a failover, including
      # late items. Some of these also have their own rule.
      - alert: FairleadNeedsAttention
        expr: max by (job, kind, name) (fairlead_attention and on (job, instance) fairlead_cluster_quorum == 1) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.kind }} {{ $labels.name }} needs attention'
          description: 'Run `fairlead status` for the cause and the fix.'

      - alert: FairleadPortDown
        expr: |
          max by (job, port) (fairlead_port_down) > 0
            unless on (job, port) fairlead_port_muted
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The destination of port {{ $labels.port }} is unavailable'
          description: 'Messages wait without using up their attempts. Run `fairlead port show {{ $labels.port }}` for the last error.'

      # A healthy node never loses its lease. If nothing failed, the machine, disk or
      # network is too slow for the timeouts of cluster.profile.
      - alert: FairleadLeaseLost
        expr: |
          increase(fairlead_node_leases_lost_total[15m]) > 0
            unless on (job, instance) (fairlead_node_info and on (job, node) fairlead_node_muted)
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has lost its lease'
          description: 'Other nodes took over its groups. If nothing failed, switch to a profile with longer timeouts.'
