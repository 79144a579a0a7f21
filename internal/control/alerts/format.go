package alerts

import (
	"fmt"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// Line returns an alert on one line, including its mute and start time.
func Line(a *api.Attention) string {
	line := a.Text
	if a.Since != nil && !strings.Contains(a.Text, " since ") { // some texts already have the time
		line = "since " + clock(*a.Since, time.Local) + ": " + line
	}
	if a.Muted != nil {
		line = "[" + MuteText(a.Muted) + "] " + line
	}
	return line
}

// HostLine describes a host's state, owner and reason on one line.
func HostLine(h *api.HostStatus) string { return hostTitle(h) + because(HostReason(h)) }

func hostTitle(h *api.HostStatus) string {
	title := fmt.Sprintf("host %s is %s", h.Name, h.State)
	if h.Owner != "" {
		title += " on " + h.Owner
	}
	return title
}

// HostReason returns the reason for a host's state, followed by its next retry and its pin, if any.
func HostReason(h *api.HostStatus) string { return hostReason(h, time.Local) }

func hostReason(h *api.HostStatus, zone *time.Location) string {
	parts := make([]string, 0, 3)
	if h.Reason != "" {
		parts = append(parts, h.Reason)
	}
	if h.FailedUntil != nil {
		parts = append(parts, "next retry at "+dateTime(h.FailedUntil, zone))
	}
	switch {
	case h.Pinned != "" && h.Pinned == h.Owner:
		parts = append(parts, "pinned to "+h.Pinned)
	case h.Pinned != "":
		parts = append(parts, "an operator moved it to "+h.Pinned+", which could not keep it")
	}
	return strings.Join(parts, "; ")
}

// DownText returns a clause with the start of a port's outage and its next retry.
func DownText(p *api.PortStatus) string { return downText(p, time.Local) }

func downText(p *api.PortStatus, zone *time.Location) string {
	text := ", down"
	if p.DownSince != nil {
		text += " since " + dateTime(p.DownSince, zone)
	}
	if p.RetryAt != nil && !isDownAndIdle(p) {
		text += ", next retry at " + dateTime(p.RetryAt, zone)
	}
	return text
}

// Local formats a time in the local time zone. It returns an empty string for nil.
func Local(t *time.Time) string { return dateTime(t, time.Local) }

func dateTime(t *time.Time, zone *time.Location) string {
	if t == nil {
		return ""
	}
	return t.In(zone).Format(time.DateTime)
}

func because(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + reason
}

// clock formats a time briefly, omitting the date for the last 20 hours.
func clock(t time.Time, zone *time.Location) string {
	if time.Since(t) < 20*time.Hour {
		return t.In(zone).Format("15:04")
	}
	return t.In(zone).Format("2 Jan 15:04")
}
