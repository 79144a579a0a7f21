// Package notify sends alert notifications by email and webhook.
//
// It sends one report and returns whether the server accepted it. The caller decides which node
// sends, when, and how often. Errors name the server and never contain a secret.
package notify

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"text/template"
	"time"
)

// Report is the content of one email or webhook request.
type Report struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"` // the sender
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
}

// NewReport creates a report.
func NewReport(cluster, node string, begun, over []Line) Report {
	r := Report{Cluster: cluster, Node: node, Begun: append([]Line{}, begun...), Over: append([]Line{}, over...)}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n", r.Subject())
	for _, l := range begun {
		fmt.Fprintf(&b, "\n%s\n  since %s\n", l.Text, l.Since.UTC().Format("2006-01-02 15:04 MST"))
	}
	if len(over) > 0 {
		b.WriteString("\nResolved:\n")
	}
	for _, l := range over {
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
	return fmt.Sprintf("fairlead %s: %s", r.Cluster, what)
}

// ID identifies the report's content. It is the same on every node and for every attempt.
func (r Report) ID() string {
	h := sha256.New()
	for _, part := range []struct {
		name  string
		lines []Line
	}{{"begun", r.Begun}, {"over", r.Over}} {
		for _, l := range part.lines {
			fmt.Fprintf(h, "%s|%s|%s|%s|%d\n", part.name, r.Cluster, l.Kind, l.Name, l.Since.UnixMilli())
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

func parse(text string) (*template.Template, error) {
	return template.New("notify").Option("missingkey=error").Funcs(template.FuncMap{
		"json": func(v any) (string, error) {
			data, err := json.Marshal(v)
			return string(data), err
		},
	}).Parse(text)
}

// CheckTemplate returns an error if a template cannot render a report.
func CheckTemplate(text string) error {
	line := []Line{{Kind: "port", Name: "erp", Text: "port erp is down"}}
	_, err := render(text, NewReport("edi", "node-a", line, line))
	return err
}

// render renders a report with a template, or as JSON if there is none.
func render(text string, r Report) ([]byte, error) {
	if text == "" {
		return json.Marshal(r)
	}
	t, err := parse(text)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if err := t.Execute(&b, r); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}
