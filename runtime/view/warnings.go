package view

import (
	"cmp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
)

// AddWarning adds an adapter's warning about a receive location (if receive is true) or a send port.
func (r *Report) AddWarning(endpoint string, receive bool, text string) {
	r.AddCodedWarning(endpoint, receive, "", text)
}

// AddCodedWarning is AddWarning for a warning that has a code.
func (r *Report) AddCodedWarning(endpoint string, receive bool, code, text string) {
	if r.WarningCodes == nil {
		r.WarningCodes = map[string][]string{}
	}
	if r.Warnings == nil {
		r.Warnings = map[string]string{}
	}
	key := warningKey(endpoint, receive)
	if earlier := r.Warnings[key]; earlier != "" && earlier != text {
		text = earlier + "; also, " + text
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

// warningOf returns an endpoint's warning, or "". If nodes disagree, it always chooses the same one.
func warningOf(reports map[string]Report, endpoint string, receive bool) (text, codes string) {
	key := warningKey(endpoint, receive)
	for node := range reports {
		if own := reports[node].Warnings[key]; own > text {
			text = own
			codes = strings.Join(reports[node].WarningCodes[key], ",")
		}
	}
	return text, codes
}
