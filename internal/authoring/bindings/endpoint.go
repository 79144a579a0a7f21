package bindings

import (
	"fmt"
	"slices"
	"strings"
)

// endpoint is what locations and ports have in common.
type endpoint struct {
	x       *Export
	file    string
	at      *element
	of      string // description used in notes
	title   string // name in BizTalk
	name    string // name in the deployment
	host    string
	adapter string // BizTalk adapter name
	address string
	props   *properties
	window  window
	ordered bool
	stops   bool // stops at the first failure

	pipeline       pipeline
	maps           []*element
	routesFailures bool

	twoWay   bool
	response responseLeg
	sql      *sqlOperations // set if a WCF-SQL endpoint keeps its XML

	// fromProgram marks a location that reads the output of an orchestration's replacement.
	fromProgram bool

	skipped bool     // not part of the deployment
	gaps    []string // why the endpoint is incomplete
	notes   []string // other things to review
	// warnings are the notes that each flow through the endpoint repeats.
	warnings []string
	// blockers are the gaps with their causes.
	blockers []blocker

	processing
	failedTo *port
	// namelessSource means that a port may get messages that have no file name.
	namelessSource bool
	section        section
	// as2 means that its HTTP transport has an AS2 pipeline.
	as2 bool
}

type location struct {
	endpoint
	receivePort string
	enabled     bool
	track       bool
	replyFrom   string
	// publishes lists the message types that can leave the steps. If it is nil, any can.
	publishes        []string
	operationClasses []class
	acceptsDeployed  bool // in BizTalk, it also published types that were not imported
	// soleOperation is the BTS.Operation of all messages, if the location replaces an orchestration's port.
	soleOperation string
	// neverPromotes has the properties that no filter can match in the messages of such a port.
	neverPromotes map[string]bool

	subscriptions []*subscription // only those that select the location explicitly
	orderedFor    string          // an ordered port that the location feeds
	backupPort    string          // a port that it feeds and whose backup rules out ordering
}

type port struct {
	endpoint
	filter      *element
	certificate *element // for encryption; may be nil
	attempts    int
	interval    int // minutes
	secondary   *port
	responseTo  []*port
	lastWalk    int // 0 if no flow reaches the port

	// subscribed means that a route or a failed_to may send messages to the port.
	subscribed   bool
	getsFailures bool
	guarded      bool // has a step that fails every message

	// feeds is set if the port is a queue that an orchestration's replacement reads.
	feeds       *orchestration
	lacksType   bool      // the schema of that queue's messages is missing, so they are unknown
	responsesTo *location // set if that queue has the responses to this location's requests
}

// backup returns the port's backup in the deployment, or nil.
func (p *port) backup() *port {
	if p.secondary == nil || p.secondary.skipped {
		return nil
	}
	return p.secondary
}

// endpoints returns all endpoints of the export, including backup transports.
func (x *Export) endpoints() (all []*endpoint) {
	for _, l := range x.locations {
		all = append(all, &l.endpoint)
	}
	for _, p := range x.ports {
		all = append(all, &p.endpoint)
		if p.secondary != nil {
			all = append(all, &p.secondary.endpoint)
		}
	}
	return all
}

// note reports a difference that does not affect which content reaches which destination.
func (e *endpoint) note(format string, args ...any) { e.noteAt(e.at, format, args...) }

func (e *endpoint) noteAt(at *element, format string, args ...any) {
	if text := fmt.Sprintf(format, args...); e.x.add(Note{File: e.file, Line: at.line, Of: e.of, Text: text}) {
		e.notes = append(e.notes, text)
	}
}

// warn notes that a ready flow may change or refuse some messages.
func (e *endpoint) warn(text string) {
	if warning := e.of + ": " + text; !slices.Contains(e.warnings, warning) {
		e.note("%s", text)
		e.warnings = append(e.warnings, warning)
	}
}

// assume adds a blocker that keeps flows from being ready, but does not disable them.
func (e *endpoint) assume(why cause, text string) {
	e.warn(text)
	e.blockers = append(e.blockers, blocker{why, Note{File: e.file, Line: e.at.line, Of: e.of, Text: text}})
}

// lacks marks the endpoint as incomplete, and reports why.
func (e *endpoint) lacks(format string, args ...any) { e.lacksAt(e.at, format, args...) }

func (e *endpoint) lacksAt(at *element, format string, args ...any) {
	e.block(causeSetting.like(format), at, format, args...)
}

// block is like lacksAt, with the cause under which the report ranks the blocker.
func (e *endpoint) block(why cause, at *element, format string, args ...any) {
	n := Note{File: e.file, Line: at.line, Of: e.of, Text: fmt.Sprintf(format, args...), Incomplete: true}
	// Two endpoints may have the same name and position, and both must become incomplete.
	if e.x.add(n) || len(e.gaps) == 0 {
		e.gaps, e.blockers = append(e.gaps, n.Text), append(e.blockers, blocker{why, n})
	}
}

// blockSteps is like block, for steps that would produce wrong content or properties.
func (e *endpoint) blockSteps(why cause, at *element, format string, args ...any) {
	e.unfinishedSteps = true
	e.typesInDoubt = true
	e.block(why, at, format, args...)
}

// skip leaves the endpoint out of the deployment.
func (e *endpoint) skip(reason string) { e.skipFor(causeSetting.like(reason), reason) }

func (e *endpoint) skipFor(why cause, reason string) {
	e.skipped = true
	e.block(why, e.at, "skipped: %s", reason)
}

// dependsOnIncomplete is like lacks, for a gap that closes once another endpoint is complete.
func (e *endpoint) dependsOnIncomplete(format string, args ...any) {
	e.block(indirect, e.at, format, args...)
}

func (e *endpoint) skipAdapter() {
	if e.adapter == "" {
		e.skip("it has no transport")
		return
	}
	e.skipFor(causeAdapter.of(e.adapter), "there is no adapter for "+shortened(e.adapter))
}

// comments returns the lines that are written above the endpoint.
func (e *endpoint) comments() []string {
	lines := []string{e.of}
	for _, gap := range e.gaps {
		lines = append(lines, "INCOMPLETE: "+gap)
	}
	return append(lines, e.notes...)
}

// hasFileNames reports whether the location's items have file names.
func (l *location) hasFileNames() bool {
	return slices.Contains([]string{"FILE", "FTP", "SFTP", blobAdapter}, strings.ToUpper(l.adapter))
}
