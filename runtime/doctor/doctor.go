// Package doctor checks a node's machine, files and cluster, and reports problems with their
// remedies. It changes nothing, apart from a small temporary file in the data directory while it
// measures the disk.
package doctor

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// State is the severity of a finding.
type State string

// The states, from best to worst.
const (
	Fine    State = "ok"
	Warning State = "warning"
	Wrong   State = "wrong"
)

// Finding is the result of one check.
type Finding struct {
	// About names what was checked, such as "disk".
	About string `json:"about"`
	State State  `json:"state"`
	Text  string `json:"text"`
	// Remedy is what to do; empty if State is Fine.
	Remedy string `json:"remedy,omitempty"`
}

// Machine checks the machine against the requirements of the node file.
func Machine(ctx context.Context, n *config.Node, now time.Time) []Finding {
	findings := Disk(n.Node.DataDir, cmp.Or(syncLimits[n.KnownProfile()], syncLimits[n.Cluster.Profile]))
	if n.IsEnrolling() {
		findings = append(findings, Finding{"certificate", Warning, "none yet, because the node has not joined a cluster",
			"start all nodes in cluster.founders; if this node is running, its log shows what it is waiting for"})
	} else if n.TLS.Enabled() {
		findings = append(findings, Certificates(n.TLS, n.Listen.Advertised(n.Listen.Cluster), now)...)
	}
	findings = append(findings, QueueServer(n)...)
	return append(findings, Peers(ctx, n)...)
}

// syncLimits is the maximum fsync latency at which leases are renewed in time, by profile. A
// ledger write takes two fsyncs, so these are just under half of the limits that raise disk-slow.
var syncLimits = map[string]time.Duration{"fast": 35 * time.Millisecond, "local": 75 * time.Millisecond, "lan": 110 * time.Millisecond, "wan": 550 * time.Millisecond}

// peerTimeout is the timeout for connecting to one peer.
const peerTimeout = 3 * time.Second

// Peers connects to each other node that the node file names.
func Peers(ctx context.Context, n *config.Node) []Finding {
	var findings []Finding
	for _, address := range slices.Concat(n.Cluster.Join, n.Cluster.Founders) {
		if address == n.Listen.Gossip {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		began := time.Now()
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
		cancel()
		if err != nil {
			findings = append(findings, Finding{"peer " + address, Warning, err.Error(),
				"start that node; if it is running, open its listen.gossip and listen.cluster ports in the firewall, for TCP and UDP"})
			continue
		}
		_ = conn.Close()
		findings = append(findings, Finding{About: "peer " + address, State: Fine, Text: fmt.Sprintf("connected in %v", time.Since(began).Round(10*time.Microsecond))})
	}
	return findings
}

// Worst returns the state of the worst finding.
func Worst(findings []Finding) State {
	has := func(s State) bool { return slices.ContainsFunc(findings, func(f Finding) bool { return f.State == s }) }
	switch {
	case has(Wrong):
		return Wrong
	case has(Warning):
		return Warning
	}
	return Fine
}
