// Package attention derives alerts from a cluster's status.
//
// Deprecated: Read the alerts from [api.Status]. The implementation is now internal/control/alerts.
package attention

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// Of returns the alerts for a status.
func Of(s *api.Status) []api.Attention { return alerts.Of(s) }

// Count formats a number with its noun.
func Count(n int, noun string) string { return alerts.Count(n, noun) }

// DownText describes a port's outage.
func DownText(p *api.PortStatus) string { return alerts.DownText(p) }

// HostLine describes a host on one line.
func HostLine(h *api.HostStatus) string { return alerts.HostLine(h) }

// HostReason returns the reason for a host's state.
func HostReason(h *api.HostStatus) string { return alerts.HostReason(h) }

// IsFailoverRisk reports whether the alert warns of a future failure.
func IsFailoverRisk(a *api.Attention) bool { return alerts.IsFailoverRisk(a) }

// Line returns an alert on one line.
func Line(a *api.Attention) string { return alerts.Line(a) }

// Local formats a time in the local time zone.
func Local(t *time.Time) string { return alerts.Local(t) }

// UnwritableVoters describes the voters that cannot write their ledger.
func UnwritableVoters(s *api.Status) string { return alerts.UnwritableVoters(s) }
