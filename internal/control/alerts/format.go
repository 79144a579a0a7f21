package alerts

import (
	"fmt"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// Line returns an alert on one line, including its start time.
func Line(a *api.Attention) string {
	if a.Since == nil || strings.Contains(a.Text, " since ") { // the text already has the time
		return a.Text
	}
	return "since " + clock(*a.Since) + ": " + a.Text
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
func HostReason(h *api.HostStatus) string {
	parts := make([]string, 0, 3)
	if h.Reason != "" {
		parts = append(parts, h.Reason)
	}
	if h.FailedUntil != nil {
		parts = append(parts, "next retry at "+Local(h.FailedUntil))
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
func DownText(p *api.PortStatus) string {
	text := ", down"
	if p.DownSince != nil {
		text += " since " + Local(p.DownSince)
	}
	if p.RetryAt != nil && !isDownAndIdle(p) {
		text += ", next retry at " + Local(p.RetryAt)
	}
	return text
}

// Local formats a time in the local time zone. It returns an empty string for nil.
func Local(t *time.Time) string {
	if t == nil {
		return ""
	}
	return t.Local().Format(time.DateTime)
}

// Count formats a number with its noun, such as "2 items".
func Count(n int, noun string) string {
	switch {
	case n == 1:
		return "1 " + noun
	case strings.HasSuffix(noun, "ry"):
		return fmt.Sprintf("%d %sies", n, strings.TrimSuffix(noun, "y"))
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

func because(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + reason
}

// clock formats a time briefly, omitting the date for the last 20 hours.
func clock(t time.Time) string {
	if time.Since(t) < 20*time.Hour {
		return t.Local().Format("15:04")
	}
	return t.Local().Format("2 Jan 15:04")
}
