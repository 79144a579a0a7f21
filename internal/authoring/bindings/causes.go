package bindings

import (
	"regexp"
	"strings"
)

// causeKind classifies blockers. Its values appear in the JSON report, so they must not change.
type causeKind string

const (
	causeAdapter       causeKind = "adapter"       // a transport without an equivalent
	causeComponent     causeKind = "component"     // a pipeline component, or one of its settings
	causeFilter        causeKind = "filter"        // a subscription that cannot become a route
	causeInvalid       causeKind = "invalid"       // the generated endpoint fails validation
	causeMap           causeKind = "map"           // a map that is missing or cannot run
	causeOrchestration causeKind = "orchestration" // an orchestration that a program must replace
	causePipeline      causeKind = "pipeline"      // a pipeline whose design is missing or cannot be converted
	causeRouting       causeKind = "routing"       // messages that have no destination
	causeSchema        causeKind = "schema"        // a schema that is missing or cannot be used
	causeSetting       causeKind = "setting"       // any other setting of a port or location
)

// cause identifies one thing that the user has to supply or decide. The report groups blockers by
// cause, so the subject names the map, class or setting, and not the endpoint that uses it.
type cause struct {
	kind    causeKind
	subject string
}

// indirect is the cause of a gap that only follows from another endpoint's blocker.
var indirect = cause{}

// of returns the cause for a subject, as in causeMap.of("Acme.OrderToInvoice").
func (k causeKind) of(subject string) cause { return cause{k, shortened(subject)} }

var (
	formatVerb = regexp.MustCompile(`%[a-z]`)
	detail     = regexp.MustCompile(` \([^()]*\)`)
)

// like returns the cause that all messages with one format share. Its subject is the first clause.
func (k causeKind) like(format string) cause {
	format = detail.ReplaceAllString(format, "")
	for _, end := range []string{"; ", ", whose ", ", but ", ", so ", ", which ", ": "} {
		format, _, _ = strings.Cut(format, end)
	}
	return k.of(formatVerb.ReplaceAllString(format, "…"))
}

// blocker is one reason why an endpoint would not behave as it did in BizTalk.
type blocker struct {
	cause cause
	note  Note
}
