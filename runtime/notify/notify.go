// Package notify sends alert notifications by email and webhook.
//
// It sends one report and returns whether the server accepted it. The caller decides which node
// sends, when, and how often. Errors name the server and never contain a secret.
package notify

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"
	"unicode"
)

// Report is the content of one email or webhook request.
type Report struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"` // the sender
	// Application is empty in a report for the cluster's recipients.
	Application string `json:"application,omitempty"`
	// Text is the whole report as plain text.
	Text  string `json:"text"`
	Begun []Line `json:"begun"`
	Over  []Line `json:"over"`
}

// Line is an alert that was raised or resolved.
type Line struct {
	Kind  string    `json:"kind"`
	Name  string    `json:"name"`
	Text  string    `json:"text"`
	Since time.Time `json:"since"`
	// Revision increases when something new fails, or a mute ends, while the alert is open.
	Revision uint64 `json:"revision,omitempty"`
	// Update is true if the recipients already have an earlier revision.
	Update bool `json:"update,omitempty"`
}

// NewReport creates a report.
func NewReport(cluster, node string, begun, over []Line) Report {
	r := Report{Cluster: cluster, Node: node, Begun: append([]Line{}, begun...), Over: append([]Line{}, over...)}
	return r.withTexts(oneLine).For("")
}

// oneLine keeps a file name from adding lines to a report.
func oneLine(text string) string {
	return strings.Map(func(c rune) rune {
		if unicode.In(c, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
			return ' '
		}
		return c
	}, text)
}

// For addresses the report to an application's recipients, or to the cluster's if the name is empty.
func (r Report) For(application string) Report {
	r.Application = application
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n", r.Subject())
	for _, l := range r.Begun {
		b.WriteString("\n")
		if l.Update {
			b.WriteString("Update: ")
		}
		fmt.Fprintf(&b, "%s\n  since %s\n", l.Text, l.Since.UTC().Format("2006-01-02 15:04 MST"))
	}
	if len(r.Over) > 0 {
		b.WriteString("\nResolved:\n")
	}
	for _, l := range r.Over {
		fmt.Fprintf(&b, "\n%s\n", l.Text)
	}
	r.Text = b.String()
	return r
}

// Subject returns a summary of the report in one line.
func (r Report) Subject() string {
	what := fmt.Sprintf("%d things need attention", len(r.Begun))
	switch {
	case len(r.Begun) == 1:
		what = "1 thing needs attention"
	case len(r.Begun) == 0:
		what = "over: " + fmt.Sprintf("%d things needed attention", len(r.Over))
		if len(r.Over) == 1 {
			what = "over: 1 thing needed attention"
		}
	}
	if r.Application != "" {
		what = r.Application + ": " + what
	}
	return fmt.Sprintf("fairlead %s: %s", r.Cluster, what)
}

// ID identifies the report's content. It is the same on every node and for every attempt.
func (r Report) ID() string {
	h := sha256.New()
	h.Write([]byte(r.Application))
	for _, part := range []struct {
		name  string
		lines []Line
	}{{"begun", r.Begun}, {"over", r.Over}} {
		for _, l := range part.lines {
			fmt.Fprintf(h, "%s|%s|%s|%s|%d\n", part.name, r.Cluster, l.Kind, l.Name, l.Since.UnixMilli())
			if l.Revision > 0 { // otherwise the ID is the one that earlier releases compute
				fmt.Fprintf(h, "revision %d\n", l.Revision)
			}
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}
