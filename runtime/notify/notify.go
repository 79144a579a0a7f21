// Package notify sends alert notifications by email and webhook.
//
// It sends one report and returns whether the server accepted it. The caller decides which node
// sends, when, and how often. Errors name the server and never contain a secret.
package notify

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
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
	// Reminder is positive in an update that only repeats an open alert, and differs for each repeat.
	Reminder uint32 `json:"reminder,omitempty"`

	// These fields are those of the status API's alert. A resolved alert has only the first four.
	Key         string `json:"key,omitempty"`
	Type        string `json:"type,omitempty"`
	Severity    string `json:"severity,omitempty"`
	Title       string `json:"title,omitempty"`
	Cause       string `json:"cause,omitempty"`
	Action      string `json:"action,omitempty"`
	Order       string `json:"order,omitempty"`
	Description string `json:"description,omitempty"`
}

// maxTitle keeps an encoded subject within the line limit of email. It is in bytes.
const maxTitle = 200

// NewReport creates a report. Its subject names the first alert.
func NewReport(cluster, node string, begun, over []Line) Report {
	r := Report{Cluster: cluster, Node: node, Begun: withTitles(begun), Over: withTitles(over)}
	return r.withTexts(oneLine).For("")
}

func withTitles(lines []Line) []Line {
	out := make([]Line, len(lines))
	for i, l := range lines {
		l.Title = plaintext.Shorten(cmp.Or(l.Title, l.Text), maxTitle)
		out[i] = l
	}
	return out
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
		fmt.Fprintf(&b, "\n%s%s\n  since %s\n", l.prefix(), l.Text, l.Since.UTC().Format("2006-01-02 15:04 MST"))
		if l.Description != "" {
			fmt.Fprintf(&b, "  %s\n", l.Description)
		}
	}
	if len(r.Over) > 0 {
		b.WriteString("\nResolved:\n")
	}
	for _, l := range r.Over {
		fmt.Fprintf(&b, "\n%s\n", l.Title)
	}
	r.Text = b.String()
	return r
}

func (l Line) prefix() string {
	switch {
	case l.Reminder > 0:
		return "Reminder: "
	case l.Update:
		return "Update: "
	}
	return ""
}

// Subject returns a summary of the report in one line. Users' mail rules may match its count and "over:".
func (r Report) Subject() string {
	what := "nothing needs attention"
	switch {
	case len(r.Begun) > 1:
		what = fmt.Sprintf("%s (%d things need attention)", r.Begun[0].Title, len(r.Begun))
	case len(r.Begun) == 1:
		what = r.Begun[0].Title + " (1 thing needs attention)"
	case len(r.Over) > 1:
		what = fmt.Sprintf("over: %s (%d things needed attention)", r.Over[0].Title, len(r.Over))
	case len(r.Over) == 1:
		what = "over: " + r.Over[0].Title + " (1 thing needed attention)"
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
			if l.Reminder > 0 {
				fmt.Fprintf(h, "reminder %d\n", l.Reminder)
			}
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}
