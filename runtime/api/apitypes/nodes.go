package apitypes

import "time"

// NodeStatus describes a node as seen by the responding node.
type NodeStatus struct {
	Name string `json:"name"`
	// Role is member or witness.
	Role string `json:"role"`
	// State is alive, suspect, dead, left, draining, paused or quarantined.
	State       string          `json:"state"`
	Incarnation string          `json:"incarnation"`
	Version     string          `json:"version"`
	LeaseMS     int64           `json:"lease_ms"`
	Adapters    []AdapterStatus `json:"adapters"`
	// Reason explains a State other than alive.
	Reason string `json:"reason"`
	// NotifyError is the error from the node's last notification attempt. See the notify setting.
	NotifyError string `json:"notify_error,omitempty"`
	// NotifyWarning describes a certificate in the notify setting that expires soon or cannot be read.
	NotifyWarning string `json:"notify_warning,omitempty"`
	// CertificateExpires is when the node's certificate or one of its CAs expires; nil without TLS.
	CertificateExpires *time.Time `json:"certificate_expires,omitempty"`
	// CertificateLate is true if the certificate expires soon or has expired.
	CertificateLate bool `json:"certificate_late,omitempty"`
	// CAExpiring is true if the certificate cannot be renewed because the built-in CA expires with it.
	CAExpiring bool `json:"ca_expiring,omitempty"`
	// OnlyHistoryOf lists the other nodes whose oldest message history only this node has.
	OnlyHistoryOf []string `json:"only_history_of,omitempty"`
	// Voter is true if the node counts toward quorum.
	Voter bool `json:"voter"`
	// Owns are the groups that the node owns.
	Owns []string `json:"owns"`
	// Stuck lists adapter processes that were killed but have not exited.
	Stuck []StuckProcess `json:"stuck,omitempty"`
	// QueueServer is nil if the node has no queue server or is not responding.
	QueueServer *QueueServer `json:"queue_server,omitempty"`
	// DataDir is nil if the node is not responding, or runs a version that does not report it.
	DataDir *DataDir `json:"data_dir,omitempty"`
	// Journal is nil in the same cases.
	Journal *JournalStatus `json:"journal,omitempty"`
	// DeployFileError explains why the file in the node's deploy setting was not applied, and
	// how to fix it.
	DeployFileError string `json:"deploy_file_error,omitempty"`
	// Readiness is nil if the node is not running, or if there is no quorum.
	Readiness *Readiness `json:"readiness,omitempty"`
}

// JournalStatus describes a node's copy of the journal.
type JournalStatus struct {
	// Since is how far back it has receipts.
	Since *time.Time `json:"since,omitempty"`
	Bytes int64      `json:"bytes"`
	// MaxBytes and MaxAgeMS are the limits in effect on the node.
	MaxBytes int64 `json:"max_bytes"`
	MaxAgeMS int64 `json:"max_age_ms"`
	// DiskLimitBytes is set if the disk has room for less than MaxBytes.
	DiskLimitBytes int64 `json:"disk_limit_bytes,omitempty"`
	// ReachMS is the period that fits at the current rate. It is set only if that is less than MaxAgeMS.
	ReachMS int64 `json:"reach_ms,omitempty"`
}

// StuckProcess is an adapter process that was killed but has not exited. It is blocked in the
// kernel, usually on an unresponsive network share. Its host resumes once it exits.
type StuckProcess struct {
	Host    string `json:"host"`
	Adapter string `json:"adapter"`
	PID     int    `json:"pid"`
	// State is the kernel's process state, such as "uninterruptible sleep in
	// nfs_wait_bit_killable".
	State string     `json:"state"`
	Since *time.Time `json:"since,omitempty"`
	// Shares are the file systems that its endpoints use, such as
	// "/mnt/orders (nfs4, nas:/orders)".
	Shares []string `json:"shares,omitempty"`
	// MayChange is true if a pending file system call could still modify a file. No other node
	// takes over the host until the call returns.
	MayChange bool `json:"may_change"`
}

// AdapterStatus describes an adapter on a node.
type AdapterStatus struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	// NeedsPin is true if the binary runs only for deployments that pin it.
	NeedsPin bool `json:"needs_pin,omitempty"`
	// Pending is true if the node has not loaded the adapter yet, so that its version is empty.
	Pending bool `json:"pending,omitempty"`
}
