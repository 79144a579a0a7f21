package view

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/pastevent"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// AddWarning adds an adapter's warning about a receive location (if receive is true) or a send port.
func (r *Report) AddWarning(endpoint string, receive bool, code, text string) {
	if r.WarningCodes == nil {
		r.WarningCodes = map[string][]string{}
	}
	if r.Warnings == nil {
		r.Warnings = map[string]string{}
	}
	key := warningKey(endpoint, receive)
	if earlier := r.Warnings[key]; earlier != "" && earlier != text {
		text = earlier + pastevent.Separator + text
	}
	r.Warnings[key] = text
	r.WarningCodes[key] = append(r.WarningCodes[key], cmp.Or(code, reasons.Other))
}

func warningKey(endpoint string, receive bool) string {
	if receive {
		return "location " + endpoint
	}
	return "port " + endpoint
}

// warningOf returns an endpoint's warnings on all nodes, or "". An acknowledged event on one node must
// not hide a new one on another.
func warningOf(reports map[string]Report, endpoint string, receive bool) (text, codes string) {
	key := warningKey(endpoint, receive)
	var texts, allCodes []string
	for _, node := range slices.Sorted(maps.Keys(reports)) {
		if own := reports[node].Warnings[key]; own != "" && !slices.Contains(texts, own) {
			texts = append(texts, own)
			allCodes = append(allCodes, reports[node].WarningCodes[key]...)
		}
	}
	return strings.Join(texts, pastevent.Separator), strings.Join(allCodes, ",")
}

// worseSteps chooses between two nodes' reports, which may be nil: an error, or else the latest event.
func worseSteps(a, b *api.StepsStatus) *api.StepsStatus {
	if a == nil || b != nil && a.Error == "" && (b.Error != "" || latestEvent(b).After(latestEvent(a))) {
		return b
	}
	return a
}

func latestEvent(s *api.StepsStatus) (latest time.Time) {
	for _, w := range s.WarningDetails {
		if at, _ := pastevent.Parse(w.Text); at.After(latest) {
			latest = at
		}
	}
	return latest
}
