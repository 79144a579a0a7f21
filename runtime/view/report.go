package view

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/control/nodecerts"
	"github.com/fairlead-io/fairlead/internal/journal"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/readiness"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Report is a node's own status, which the other nodes request.
type Report struct {
	LeaseMS int64
	// Clock is the node's time. Release 0.8.0 does not report it.
	Clock time.Time `json:",omitzero"`
	// requested and received are this node's times before and after it fetched the report.
	requested, received time.Time
	// Unfit is the reason why the node cannot own groups even though it is connected.
	Unfit string
	// Transition is "starting" in the node's first seconds, or "shutting down". A fault clears it.
	Transition string `json:",omitempty"`
	// FailedGroups are the groups that fail on this node and stay because of their failover limit.
	FailedGroups []string `json:"-"`
	// Burden is the reason why the node is overloaded, or empty.
	Burden    string `json:",omitempty"`
	Hosts     map[string]HostReport
	Locations map[string]api.LocationStatus
	Ports     map[string]api.PortStatus
	// HasTotals is always true. Without it, release 0.8.0 would count the node's messages twice.
	HasTotals bool `json:",omitempty"`
	// NotifyWarning describes a certificate in the notify setting that expires soon or cannot be read.
	NotifyWarning string `json:",omitempty"`
	// NotifyFailures lists the applications that the node cannot notify.
	NotifyFailures []apitypes.NotifyFailure `json:",omitempty"`
	// MailsApplications means that the node has a mail server for the recipients of applications.
	MailsApplications bool `json:",omitempty"`
	// Mute is the error of the node's last failed notification.
	Mute string `json:",omitempty"`
	// Expires is when the node's certificate or one of its CAs expires. Late is true if its renewal is overdue.
	Expires *time.Time `json:",omitempty"`
	Late    bool       `json:",omitempty"`
	// CAExpiring means that the certificate is late because the built-in CA expires with it.
	CAExpiring bool `json:",omitempty"`
	// DueCertificates are the node's certificates that must be replaced.
	DueCertificates []nodecerts.Expiry `json:",omitempty"`
	// ConnectErrors has the error of the node's latest connection to each node that it cannot reach.
	ConnectErrors map[string]string `json:",omitempty"`
	// UsedTokens names the tokens that clients have recently presented to the node.
	UsedTokens []string `json:",omitempty"`
	// HistorySince has the time of the oldest entry in each message history on the node, by the node
	// that wrote it.
	HistorySince map[string]time.Time
	// HistoryBytes is the lowest history.max_bytes at which the node would delete nothing. Release 0.8.0
	// does not report it.
	HistoryBytes *int64 `json:",omitempty"`
	// ShortHistory is set if the size limit cuts the period of the node's own history short.
	ShortHistory *alerts.ShortHistory `json:",omitempty"`
	// Originals and Outputs describe the stored content in that history.
	Originals, Outputs alerts.StoredCopies `json:",omitzero"`
	// Journal describes the node's copy of the journal.
	Journal *journal.Report `json:",omitempty"`
	// Credentials are compared between nodes during a rotation.
	Credentials Credentials
	// Kept counts, by record, the items stored on this node that the ledger does not know about.
	Kept map[string]int `json:",omitempty"`
	// Stuck lists the adapter processes that still exist after being killed.
	Stuck []api.StuckProcess `json:",omitempty"`
	// Queues is the status of the node's queue server, or nil if it has none.
	Queues *api.QueueServer `json:",omitempty"`
	// DataDir describes the node's data directory.
	DataDir *api.DataDir `json:",omitempty"`
	// Obstacles are the reasons why the node could not run a group that it took over.
	Obstacles []readiness.Obstacle `json:",omitempty"`
	// GossipAddress lets a node that knows only the cluster address contact this one in gossip.
	GossipAddress string `json:",omitempty"`
	// ClusterID is empty for a node that has not joined a cluster.
	ClusterID string `json:",omitempty"`
	// Duplicates are the running nodes of other clusters with the same origin.
	Duplicates []alerts.DuplicateNode `json:",omitempty"`
	// Clones are the duplicate node names that the node has seen.
	Clones []api.Clone `json:",omitempty"`
	// DeployFileError is the reason why the node's deploy file was not applied.
	DeployFileError string `json:",omitempty"`
	// Adapters names the installed adapters, including those that the node has not loaded yet.
	Adapters []string `json:",omitempty"`
	// PortNotes holds the adapters' notices, by port. The status shows one if the port has no error.
	PortNotes map[string]string `json:"port_notes,omitempty"`
	// Warnings holds the adapters' warnings, by warningKey.
	Warnings map[string]string `json:"warnings,omitempty"`
	// WarningCodes holds their codes.
	WarningCodes map[string][]string `json:"warning_codes,omitempty"`
}

// Credentials are hashes of a node's credentials.
type Credentials struct{ Trusted, Gossip, Issuer string }

// HostReport is a host's status on one node.
type HostReport struct {
	Epoch     uint64
	Draining  bool
	Handlers  []api.HandlerStatus
	Addresses []api.AddressStatus `json:",omitempty"`
}

// reportTimeout is the timeout for fetching another node's report.
const reportTimeout = time.Second

// Reports fetches the reports of all live nodes concurrently. Nodes that do not respond are
// omitted.
func (v *View) Reports(ctx context.Context) map[string]Report {
	all, _ := v.reports(ctx)
	return all
}

// reports is like Reports, but also returns the errors of the omitted nodes.
func (v *View) reports(ctx context.Context) (all map[string]Report, failed map[string]error) {
	all, failed = v.peerReports(ctx)
	all[v.cfg.Node] = v.cfg.Report()
	return all, failed
}

// peerReports is like reports, but omits this node.
func (v *View) peerReports(ctx context.Context) (all map[string]Report, failed map[string]error) {
	all = map[string]Report{}
	failed = map[string]error{}
	var mu sync.Mutex
	v.forEachPeer(func(node string) {
		r, err := v.fetchReport(ctx, node)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			failed[node] = err
			return
		}
		all[node] = r
	})
	return all, failed
}

// forEachPeer calls ask concurrently for every other live node, and waits for all calls.
func (v *View) forEachPeer(ask func(node string)) {
	var asked sync.WaitGroup
	for _, m := range v.cfg.Members() {
		if m.Name != v.cfg.Node && m.State == membership.Alive {
			asked.Go(func() { ask(m.Name) })
		}
	}
	asked.Wait()
}

func (v *View) fetchReport(ctx context.Context, name string) (r Report, err error) {
	client, err := v.cfg.Peer(name)
	if err != nil {
		return r, err
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	r.requested = time.Now()
	reply, err := client.Status(ctx, &peerpb.StatusRequest{})
	r.received = time.Now()
	if err != nil {
		return r, err
	}
	err = json.Unmarshal(reply.GetJson(), &r)
	return r, err
}

// AddExchange adds the status of one exchange's locations and ports. listing maps each location
// that is waiting for a listing to the time when it started.
func (r *Report) AddExchange(node string, locations []api.LocationStatus, ports []exchange.PortState, listing map[string]time.Time) {
	for _, l := range locations {
		l.Node, l.ListingSince = node, api.Time(listing[l.Name])
		r.Locations[l.Name] = l
	}
	for _, p := range ports {
		r.Ports[p.Name] = addPort(r.Ports[p.Name], api.PortStatus{
			Sent: p.Sent, Resent: p.PossibleDuplicates, Retrying: p.Retrying, Refused: p.Refused, LastError: p.LastError, RetryError: p.RetryError,
			RefusedAt: p.RefusedAt.UTC(), ErrorCode: p.ErrorCode, Untested: p.Untested,
			Down: p.Down, DownSince: api.Time(p.DownSince), RetryAt: api.Time(p.RetryAt),
		})
	}
}

// AddPortRejection marks a port that its adapter cannot open as down. The reason replaces the error
// of the last send, which does not name the cause.
func (r *Report) AddPortRejection(port, reason string) {
	reason = "cannot open the port: " + reason + "; restart its host if it stays down after you fix the cause"
	r.Ports[port] = addPort(api.PortStatus{Down: true, LastError: reason}, r.Ports[port])
}

// AddPortNote adds an adapter's notice about a working port, such as a guarantee that it has lost.
func (r *Report) AddPortNote(port, note string) {
	if r.PortNotes == nil {
		r.PortNotes = map[string]string{}
	}
	r.PortNotes[port] = note
}

// AddSteps adds the problems with the steps of a receive location (if receive is true) or a send
// port. Call it after AddExchange.
func (r *Report) AddSteps(endpoint string, receive bool, s *api.StepsStatus) {
	if !receive {
		r.Ports[endpoint] = addPort(r.Ports[endpoint], api.PortStatus{Steps: s})
	} else if l, ok := r.Locations[endpoint]; ok {
		l.Steps = s
		r.Locations[endpoint] = l
	}
}
