package telemetry

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// maxScrapes limits concurrent scrapes, since each takes a snapshot.
const maxScrapes = 4

// NewMetrics returns the handler for GET /metrics, in the Prometheus and OpenMetrics formats. It
// exports the snapshot and Go runtime and process metrics. snapshot is called once per scrape,
// possibly concurrently. It must be cheap and must not wait for the network or the disk. Its
// result is not modified.
//
// The handler has its own registry, so metrics that libraries register globally do not appear,
// and one process can run several nodes.
func NewMetrics(snapshot func() Snapshot) http.Handler {
	return promhttp.HandlerFor(newRegistry(snapshot), promhttp.HandlerOpts{
		// A sample that cannot be written must not suppress the others.
		ErrorHandling:       promhttp.ContinueOnError,
		MaxRequestsInFlight: maxScrapes,
		EnableOpenMetrics:   true,
	})
}

func newRegistry(snapshot func() Snapshot) *prometheus.Registry {
	r := prometheus.NewRegistry()
	r.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		&collector{snapshot: snapshot},
	)
	return r
}

// The states of nodes and locations, as named in the API. Each state has its own series, so that
// a previous state reads 0 instead of disappearing.
var (
	nodeStates     = []string{"alive", "suspect", "dead", "left", "draining", "paused", "quarantined"}
	locationStates = []string{"idle", "polling", "backing-off", "stopped", "outside-window", "waiting-for-spool"}
)

// metric is a metric family.
type metric struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
}

func gauge(name, help string, labels ...string) metric {
	return metric{prometheus.NewDesc("fairlead_"+name, help, labels, nil), prometheus.GaugeValue}
}

func counter(name, help string, labels ...string) metric {
	return metric{prometheus.NewDesc("fairlead_"+name, help, labels, nil), prometheus.CounterValue}
}

var (
	nodeInfo = gauge("node_info",
		"Always 1. The node label identifies this target.", "node")
	nodeLeader = gauge("node_leader",
		"1 if this node is the ledger's leader. The sum over all nodes is 1, except during an election.")
	nodeLease = gauge("node_lease_seconds",
		"Remaining time on this node's lease. At 0, the node stops acting for its groups. Normally between 75% and 100% of the lease duration; lower values indicate a slow network, disk or leader.")
	nodeCertificate = gauge("node_certificate_end_timestamp_seconds",
		"Expiry of this node's certificate, or of its CA if that is earlier, in Unix time. Absent without TLS.")
	nodeDiskFree = gauge("node_data_dir_free_bytes",
		"Free space on the file system of this node's data directory. The node stops working at 0.")
	nodeDiskSize = gauge("node_data_dir_size_bytes",
		"Size of the file system of this node's data directory.")
	journalOldest = gauge("node_journal_oldest_timestamp_seconds",
		"Time of the oldest entry in this node's journal, in Unix time.")
	journalBytes = gauge("node_journal_bytes",
		"Size of this node's journal.")
	journalLimit = gauge("node_journal_limit_bytes",
		"Size at which the journal deletes its oldest entries: journal.max_bytes, or less if disk space is short.")
	nodeRenewals = counter("node_lease_renewals_total",
		"Successful renewals of this node's lease.")
	nodeRenewalFailures = counter("node_lease_renewal_failures_total",
		"Failed renewals of this node's lease. A few are normal during a leader change.")
	nodeLeasesLost = counter("node_leases_lost_total",
		"Number of times this node lost its lease unexpectedly and stopped its hosts. If this rises without a fault, the machine is too busy for the profile's timeouts.")
	nodeState = gauge("node_state",
		"1 for each node's current state, as seen by this node, and 0 for the other states.", "node", "state")
	nodeFailoverRisks = gauge("node_failover_risks",
		"Number of things that stop or are lost if the node fails now, by kind: quorum, host, queue or content. Only the leader exports it.", "node", "kind")
	hostDependency = gauge("host_dependency_met",
		"1 if the host's dependency is met on this node. At 0, the host cannot run here.", "host", "dependency")
	clusterQuorum = gauge("cluster_quorum",
		"1 if the cluster has a quorum, as seen by this node. At 0, this node stops its hosts when its lease expires.")

	groupOwners = gauge("group_owners",
		"Number of nodes that own the group, according to this node's replica. Always 0 or 1.", "group")
	groupOwnerInfo = gauge("group_owner_info",
		"Always 1. The node label identifies the group's owner. Absent while the group is unowned.", "group", "node")
	groupActing = gauge("group_acting",
		"1 if this node is acting for the group. The sum over all nodes is at most 1, unless targets were scraped at different times around a change of owner.", "group")
	groupEpoch = gauge("group_epoch",
		"The group's epoch, which increases by one at every change of owner. A node whose value differs for long is not keeping up with the ledger.", "group")
	groupUnowned = gauge("group_unowned_seconds",
		"Time since the group last had an owner; 0 while it has one.", "group")
	groupChanges = counter("group_changes_total",
		"Changes of the group's owner seen by this node since it started, by cause: deploy, move, drain, leave, failback, balance, policy, failure, death, lease or start. Every node counts all changes, so aggregate with max, not sum.", "group", "cause")
	groupFailed = gauge("group_failed",
		"1 if the group has exceeded its failover limit. While it has an owner, only that node reports 1, so aggregate with max.", "group")
	groupPlanned = gauge("group_planned",
		"1 if the group is unowned because of planned work: its hosts are stopped, or its node is drained or was shut down in the last 15 minutes.", "group")
	groupTakeover = gauge("group_last_takeover_seconds",
		"How long the group was without an owner before this node last took it over.", "group")

	locationState = gauge("location_state",
		"1 for the receive location's current state on this node, and 0 for the other states.", "location", "state")
	locationReceived = counter("location_received_total",
		"Items that this node has received from the location and delivered.", "location")
	locationInFlight = gauge("location_in_flight",
		"Items of the location that are being delivered.", "location")
	locationInDoubt = gauge("location_in_doubt",
		"Items of the location that a previous owner started to send, and whose outcome is not known yet.", "location")
	locationSuspended = gauge("location_suspended",
		"Items of the location that are waiting for an operator, for example because they ran out of retries or match no route.", "location")
	locationHeld = gauge("location_held",
		"Items of the location that are waiting behind a suspended item to preserve order.", "location")
	locationSettling = gauge("location_settling",
		"Items of the location that have reached every port, but are not settled at the source yet.", "location")

	locationUndelivered = gauge("location_undelivered",
		"Items at the location's source that are neither delivered nor suspended, not counting items that its filters exclude.", "location")
	locationBacklogUnknown = gauge("location_backlog_unknown",
		"1 if the location's source has not told how many items wait, so that location_undelivered may be too low.", "location")
	locationUndeliveredAge = gauge("location_undelivered_seconds",
		"Age of the location's oldest undelivered item, as known to its current owner; 0 if there is none.", "location")
	locationMissing = gauge("location_missing",
		"Number of the location's expect rules that are overdue, according to this node's replica.", "location")

	queueServerUp = gauge("queue_server_up",
		"1 if this node's queue server is serving requests. All queue_server metrics are absent on a node without a queue server.")
	queueServerMessages = gauge("queue_server_messages",
		"Messages stored by this node's queue server, including those settled in the last hour.")
	queueServerBytes = gauge("queue_server_bytes",
		"Bytes stored by this node's queue server.")
	queueServerMaxBytes = gauge("queue_server_max_bytes",
		"Storage limit of this node's queue server (queue_server.max_bytes). Send ports wait when it is reached.")
	queueWaiting = gauge("queue_waiting",
		"Messages in an embedded queue that at least one reader has not settled. Only the node with the leading queue server exports it.", "queue")

	attention = gauge("attention",
		"Number of alerts for a cluster, node, host, location or port, including alerts that fairlead status shows as part of an outage. Counts only unplanned alerts that have lasted at least 30 seconds and are not muted. Every node reports the same value.", "kind", "name")

	portSent = counter("port_sent_total",
		"Messages that this node sent through the port and that the destination confirmed.", "port")
	portWaiting = gauge("port_waiting",
		"Undelivered messages of this node's locations for the port, including messages still at their sources.", "port")
	portRetrying = gauge("port_retrying",
		"Messages waiting on this node to be retried through the port.", "port")
	portDown = gauge("port_down",
		"1 while the port's destination is unavailable, or was before a restart and has not been seen to work since.", "port")
	portDuplicates = counter("port_possible_duplicates_total",
		"Messages that this node sent although the port may already have had them.", "port")
	portNotices = gauge("port_unacknowledged_notices",
		"Messages with an unacknowledged notice from the last 24 hours, by kind: possible-duplicate, file-replaced or delivery-inferred. Every node reports the same value.", "port", "kind")

	nodeMuted = gauge("node_muted",
		"1 while the node is muted; absent otherwise.", "node")
	groupMuted = gauge("group_muted",
		"1 while all hosts of the group are muted; absent otherwise.", "group")
	locationMuted = gauge("location_muted",
		"1 while the location, its host or its application is muted; absent otherwise.", "location")
	portMuted = gauge("port_muted",
		"1 while the port, its host or its application is muted; absent otherwise.", "port")

	// An adapter chooses only a label's value, so its names cannot collide with a family.
	adapterEvents = counter("adapter_events_total",
		"A counter that an adapter publishes, named by the metric label. It restarts when the endpoint is reopened.", "host", "adapter", "endpoint", "side", "metric")
	adapterValue = gauge("adapter_value",
		"A gauge that an adapter publishes, named by the metric label.", "host", "adapter", "endpoint", "side", "metric")
)

// families lists all metric families.
var families = []metric{
	nodeInfo, nodeLeader, nodeLease, nodeCertificate, nodeDiskFree, nodeDiskSize, journalOldest, journalBytes, journalLimit,
	nodeRenewals, nodeRenewalFailures, nodeLeasesLost, nodeState, nodeFailoverRisks, clusterQuorum,
	groupOwners, groupOwnerInfo, groupActing, groupEpoch, groupUnowned, groupChanges, groupFailed, groupPlanned, groupTakeover, hostDependency,
	locationState, locationReceived, locationInFlight, locationInDoubt, locationSuspended, locationHeld, locationSettling,
	locationUndelivered, locationBacklogUnknown, locationUndeliveredAge, locationMissing, attention,
	portSent, portRetrying, portWaiting, portDown, portDuplicates, portNotices, adapterEvents, adapterValue,
	queueServerUp, queueServerMessages, queueServerBytes, queueServerMaxBytes, queueWaiting,
	nodeMuted, groupMuted, locationMuted, portMuted,
}
