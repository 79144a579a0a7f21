package apitypes

import "time"

// Status is the response of GET /v1/status. Its fields are stable, because scripts rely on them.
type Status struct {
	Cluster          ClusterStatus    `json:"cluster"`
	Nodes            []NodeStatus     `json:"nodes"`
	Hosts            []HostStatus     `json:"hosts"`
	ReceiveLocations []LocationStatus `json:"receive_locations"`
	SendPorts        []PortStatus     `json:"send_ports"`
	// FormerSources have undelivered items that an operator must redeploy or discard.
	FormerSources []FormerSource `json:"former_sources"`
	// NotifyFailures lists the channels through which applications cannot be notified.
	NotifyFailures []NotifyFailure `json:"notify_failures,omitempty"`
	// MissingAdapters lists the pinned binaries that nodes lack.
	MissingAdapters []MissingAdapter `json:"missing_adapters,omitempty"`
	// Attention lists the alerts, the most urgent first. It is nil if there are none.
	Attention []Attention `json:"attention,omitempty"`
	// AlertsListed is true if Attention has all of the caller's alerts, even if it is empty.
	AlertsListed bool `json:"alerts_listed,omitempty"`
}

// Attention is an alert: a condition that an operator needs to know about.
type Attention struct {
	// Key identifies the alert and does not change while the condition lasts, even if Type does.
	Key string `json:"key"`
	// Kind is cluster, node, application, host, location or port. Name is the name of that object.
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Applications lists the applications that the alert concerns. "*" stands for all. It is nil if
	// the alert is only for the cluster's operators.
	Applications *Audience `json:"applications,omitempty"`
	// LastFailure is the time of the newest failure in an alert that counts failures, such as
	// suspended messages. A later time than before means that something new has failed.
	LastFailure *time.Time `json:"last_failure,omitempty"`
	// EventAt is set if the alert reports past events, which an operator can acknowledge. It is the time
	// of the latest.
	EventAt *time.Time `json:"event_at,omitempty"`
	// Text is the whole alert on one line: Title, Cause, Action and Order.
	Text string `json:"text"`
	// Order is the command that resolves the alert or shows details. It is empty if no command
	// helps.
	Order string     `json:"order"`
	Since *time.Time `json:"since,omitempty"`
	// Planned is true if an operator caused the condition, and it has not lasted too long. Such alerts
	// send no notification.
	Planned bool `json:"planned"`
	// Muted is the mute that covers the alert, if any. A muted alert sends no notification.
	Muted *Mute `json:"muted,omitempty"`
	// CausedBy is the key of the outage that explains this alert, if any. That outage's alert mentions
	// this one, which is not displayed or sent by itself.
	CausedBy string `json:"caused_by,omitempty"`
	// Type names the condition, such as "node-dead". docs/reference/alerts.md has an entry for
	// each type.
	Type string `json:"type,omitempty"`
	// Severity is critical, warning or info. An info alert needs no action, and sends no notification.
	Severity string `json:"severity,omitempty"`
	// Description is the deployment's note for operators about the location or port.
	Description string `json:"description,omitempty"`
	// Title says briefly what is wrong, such as "node node-b is dead".
	Title string `json:"title,omitempty"`
	// Cause explains why, or gives details. It may be empty.
	Cause string `json:"cause,omitempty"`
	// Action says what to do. If Order is set, Action introduces it and can be followed by a colon.
	Action string `json:"action,omitempty"`
}

// ClusterStatus describes the cluster's quorum and current deployment.
type ClusterStatus struct {
	Name   string `json:"name"`
	Leader string `json:"leader"`
	Quorum bool   `json:"quorum"`
	// Deployment is the version of the current deployment.
	Deployment uint64 `json:"deployment"`
	// ID is assigned once, when the cluster is bootstrapped. It is empty until then.
	ID string `json:"id"`
	// QuorumText explains why there is no quorum. It is empty while Quorum is true.
	QuorumText string `json:"quorum_text"`
	// LastLease is the latest time at which this node knows of a quorum. It is set only while Quorum is false.
	LastLease *time.Time `json:"last_lease,omitempty"`
	// Refused is true if this node has no quorum because the other nodes reject its certificate,
	// or it rejects theirs.
	Refused bool `json:"refused,omitempty"`
	// Rehearsal is true for an isolated copy from `fairlead restore --rehearsal`, which starts no endpoints.
	Rehearsal bool `json:"rehearsal,omitempty"`
	// Findings are validation errors in the running deployment, which an earlier version
	// accepted. A new deployment with the same errors would be rejected.
	Findings []string `json:"findings,omitempty"`
	// Voters are the names of the nodes that count toward quorum.
	Voters []string `json:"voters"`
	// Clones are the node names that are in use twice.
	Clones []Clone `json:"clones,omitempty"`
	// AbsentNodes are the nodes that were admitted to the cluster but have never connected.
	AbsentNodes []string `json:"absent_nodes,omitempty"`
	// ExpiringTokens are the tokens and client certificates that are in use, and expire soon or have expired.
	ExpiringTokens []ExpiringToken `json:"expiring_tokens,omitempty"`
	// UpgradeFinishes is when an unfinished upgrade finishes by itself. Until then, the previous
	// release can be put back. It is set only while every node runs the new release.
	UpgradeFinishes *time.Time `json:"upgrade_finishes,omitempty"`
}

// FinishedUpgrade is the result of finishing an upgrade.
type FinishedUpgrade struct {
	LedgerVersion uint32 `json:"ledger_version"`
	// Changed is false if the ledger was already at that version.
	Changed bool `json:"changed"`
}

// ExpiringToken is a token or client certificate that must be replaced soon.
type ExpiringToken struct {
	Name    string    `json:"name"`
	Expires time.Time `json:"expires"`
}

// List returns a copy of s that is never nil, so that it encodes as [] instead of null.
func List(s []string) []string { return append([]string{}, s...) }

// Time returns t in UTC for an optional field, or nil if t is zero.
func Time(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	t = t.UTC()
	return &t
}
