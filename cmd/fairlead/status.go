package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/lib/errtext"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func newStatusCommand(c *cli) *cobra.Command {
	var filter statusFilter
	var watch bool
	var interval time.Duration
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show alerts, host ownership and endpoint health",
		Long: `Show alerts, host ownership and endpoint health. The healthy endpoints that one entry repeats for the rows
of a table share a line, such as to-*(30). 'fairlead location list' and 'fairlead port list' show each of them.

RECEIVED and SENT can miss the last few seconds before a crash. To reconcile messages, use
'fairlead message export'.`,
		Example: "  fairlead status\n  fairlead status -c node.yaml --watch",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !watch {
				return callNode(c, cmd, readTimeout, filter.get, renderStatus)
			}
			if interval < 100*time.Millisecond {
				return &usageError{fmt.Errorf("invalid --interval %s: must be at least 100ms", interval)}
			}
			return c.watchStatus(cmd, filter, interval)
		},
	}
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "refresh until interrupted")
	cmd.Flags().DurationVar(&interval, "interval", 2*time.Second, "refresh interval for --watch")
	cmd.Flags().StringVar(&filter.application, "application", "", "hide the hosts, endpoints and alerts of all applications except this one")
	must(cmd.RegisterFlagCompletionFunc("application", c.completeFlag(deployedApplications)))
	return cmd
}

// watchStatus refreshes the status until the context is canceled. It reports an unreachable node
// and keeps retrying, because users often watch during a failover.
func (c *cli) watchStatus(cmd *cobra.Command, filter statusFilter, interval time.Duration) error {
	t := time.NewTicker(interval)
	defer t.Stop()
	whole := c.env.out
	for {
		var frame bytes.Buffer
		c.env.out = &frame
		err := callNode(c, cmd, readTimeout, filter.get, renderStatus)
		c.env.out = whole
		if cmd.Context().Err() != nil {
			return nil
		}
		var usage *usageError
		if errors.As(err, &usage) {
			return err
		}
		if noted := (*statusError)(nil); errors.As(err, &noted) {
			err = nil // already reported
		}
		if err := c.showFrame(frame.Bytes(), err); err != nil {
			return err
		}
		select {
		case <-t.C:
		case <-cmd.Context().Done():
			return nil
		}
	}
}

// showFrame writes one refresh in a single write. On a terminal it replaces the previous one.
func (c *cli) showFrame(frame []byte, failure error) error {
	var b bytes.Buffer
	if c.env.terminal && c.output == "table" {
		b.WriteString("\x1b[H\x1b[2J")
		fmt.Fprintf(&b, "%s\n", time.Now().Format(time.DateTime))
	}
	b.Write(frame)
	if failure != nil && c.output == "table" {
		fmt.Fprintf(&b, "%s\n", sanitizeLines(message(failure)))
	} else if failure != nil {
		c.warnf("fairlead: %s", message(failure))
	}
	if c.output == "table" && !c.env.terminal {
		b.WriteByte('\n')
	}
	if c.output == "yaml" && len(frame) > 0 {
		b.WriteString("---\n")
	}
	return c.write(b.Bytes())
}

// healthyColumns is the width of a terminal's status without alerts, which drops the columns that say nothing.
const healthyColumns = 100

// renderStatus prints the alerts first, then the tables that have rows.
func renderStatus(p *page, s *api.Status) {
	if len(s.Attention) == 0 && !p.wide {
		p.columns = min(p.columns, healthyColumns)
	}
	quorum, st := "quorum", good
	if !s.Cluster.Quorum {
		quorum, st = "NO QUORUM", bad
	}
	deployment := numberOrNone(s.Cluster.Deployment)
	if s.Cluster.Deployment == 0 && !s.Cluster.Quorum {
		deployment = "not known yet" // a restarted node replays its ledger only once there is a leader
	}
	name := s.Cluster.Name
	if s.Cluster.Rehearsal {
		name += " (REHEARSAL)"
	}
	p.linef(st, "cluster %s: %s, leader %s, deployment %s", name, quorum, orNone(s.Cluster.Leader), deployment)
	if text := s.Cluster.QuorumText; text != "" {
		p.paragraph(bad, "", text)
	}
	renderAlerts(p, s.Attention)
	renderPendingUpgrade(p, s.Cluster)

	rows := make([][]cell, 0, len(s.Nodes))
	for _, n := range s.Nodes {
		rows = append(rows, []cell{{n.Name, bold}, {text: n.Role}, state(n.State), {text: lease(n.LeaseMS)},
			{text: n.Version}, {text: adapterNames(n)}, {n.Reason, warn}})
	}
	p.section("NODES", []string{"NAME", "ROLE", "STATE", "LEASE", "VERSION", "ADAPTERS", "REASON"}, rows)
	renderJournal(p, s.Nodes)
	p.sectionIfAny("HOSTS", hostHeader, hostRows(s.Hosts))
	renderQueues(p, s.Nodes)

	rows = nil
	for _, l := range foldLocations(s) {
		rows = append(rows, []cell{{l.Name, bold}, {text: l.Host}, {text: l.Adapter}, {text: nodesOfLocation(l.Node, l.Nodes)}, state(l.State),
			count(l.Received, plain), count(l.InFlight, plain), count(l.InDoubt, warn), count(l.Suspended, warn),
			{text: p.fit(l.LastItem, 32)}, {cmp.Or(l.LastError, l.Note), warn}, backlogCell(l.Undelivered, l.BacklogUnknown)})
	}
	p.sectionIfAny("RECEIVE LOCATIONS", []string{"NAME", "HOST", "ADAPTER", "NODE", "STATE", "RECEIVED", "IN-FLIGHT",
		"IN-DOUBT", "SUSPENDED", "LAST-ITEM", "LAST-ERROR", "UNDELIVERED"}, rows)
	renderUnstable(p, s.ReceiveLocations)

	rows = nil
	for _, l := range foldPorts(s) {
		rows = append(rows, []cell{{l.Name, bold}, {text: l.Host}, {text: l.Adapter}, state(l.State),
			count(l.Sent, plain), count(l.Retrying, warn), {l.LastError, warn}, backlogCell(l.Waiting, l.BacklogUnknown)})
	}
	p.sectionIfAny("SEND PORTS", []string{"NAME", "HOST", "ADAPTER", "STATE", "SENT", "RETRYING", "LAST-ERROR", "WAITING"}, rows)
}

var hostHeader = []string{"NAME", "GROUP", "OWNER", "EPOCH", "STATE", "REASON"}

func hostRows(hosts []api.HostStatus) [][]cell {
	rows := make([][]cell, 0, len(hosts))
	for i := range hosts {
		h := &hosts[i]
		owner, epoch := cell{text: h.Owner}, cell{text: fmt.Sprint(h.Epoch)}
		if !h.Clustered {
			owner, epoch = cell{"(all)", dim}, cell{}
		}
		rows = append(rows, []cell{{h.Name, bold}, {text: h.Group}, owner, epoch, state(h.State), {text: alerts.HostReason(h)}})
	}
	return rows
}

func withReason(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + errtext.Readable(reason)
}

func plural(n int, noun string) string { return humanize.Plural(n, noun) }

// state returns a cell with a state name in its color.
func state(s string) cell { return cell{s, stateStyle(s)} }

func stateStyle(state string) style {
	switch state {
	case "alive", "running", "idle", "polling", "ready", "up", "met":
		return good
	case "dead", "failed", "unowned", "rejected", "quarantined":
		return bad
	default:
		return warn
	}
}

// count formats a number, and dims 0.
func count[T int | uint64](n T, s style) cell {
	if n == 0 {
		s = dim
	}
	return cell{fmt.Sprint(n), s}
}

// backlogCell is one word, because scripts split rows at spaces.
func backlogCell(n int, unknown bool) cell {
	if n == 0 && unknown {
		return cell{"unknown", dim}
	}
	if unknown {
		return cell{fmt.Sprint(n, "+"), plain}
	}
	return count(n, plain)
}

func lease(ms int64) string {
	if ms <= 0 {
		return ""
	}
	return fmt.Sprintf("%.1fs", float64(ms)/1000)
}

// adapterNames lists a node's adapters, with their versions where they differ from the node's.
func adapterNames(n api.NodeStatus) string {
	names := make([]string, 0, len(n.Adapters))
	for _, a := range n.Adapters {
		if a.Version == n.Version || a.Version == "" {
			names = append(names, a.Name)
		} else {
			names = append(names, a.Name+" "+a.Version)
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

func orNone(s string) string {
	if s == "" {
		return "none"
	}
	return s
}

func numberOrNone(n uint64) string {
	if n == 0 {
		return "none"
	}
	return fmt.Sprint(n)
}

// renderUnstable shows the items that wait because they may still be growing.
func renderUnstable(p *page, locations []api.LocationStatus) {
	var rows [][]cell
	for _, l := range locations {
		for _, g := range l.Left {
			if reasons.OfWait(g.Code, g.Subject, g.Reason).Code == reasons.Unstable {
				// The count comes first, because scripts find a location's row by its first word.
				rows = append(rows, []cell{count(g.Count, plain), {l.Name, bold}, {text: reasons.Brief(g.Reason)}, {text: strings.Join(g.Names, ", ")}})
			}
		}
	}
	p.sectionIfAny("WAITING AT THE SOURCE", []string{"COUNT", "LOCATION", "REASON", "EXAMPLES"}, rows)
}
