package bindings

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/biztalk"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// Options supplies information that the exported files do not contain.
type Options struct {
	// Zone is the time zone in which the service windows were configured. If it is nil, they
	// stay in UTC.
	Zone *time.Location
	// Clustered lists the send-only hosts that were clustered. Hosts that receive are always
	// clustered.
	Clustered []string
	// Unenlisted names the send ports, send port groups and orchestrations to omit. If it is nil, their state is
	// unknown, and the result has a warning.
	Unenlisted []string
	// Drives maps Windows drive letters to directories on the nodes, such as C to /srv/c.
	Drives map[string]string
	// Broker is the URL of the broker that replaces MSMQ, such as nats://10.0.0.21:4222.
	Broker string
	// Files is the directory of the deployment file. The stylesheets of maps are read from
	// maps/NAME.xsl in it. If it is nil, all stylesheets are reported as missing.
	Files fs.FS
	// Application holds the schemas, pipelines and maps. If it is nil, the endpoints that depend on
	// them are incomplete, and no files are generated.
	Application *biztalk.Application
	// Culture is the culture of the BizTalk hosts' service account, such as en-GB (--culture). Maps
	// whose scripts depend on it are incomplete without it.
	Culture string
	// PlainXML confirms that missing schemas define no envelopes and fill no fields from properties,
	// and that XML of any type may pass (--plain-xml).
	PlainXML bool
	// Name makes the result an application of that name. Its addresses are variables, and its
	// orchestrations' ports are connected to embedded queues.
	Name string
	// Components is the content of [ComponentsFile], if there is one.
	Components []byte
}

// Secret is a secret that must be set before the file can be deployed.
type Secret struct {
	Name string `json:"name"`
	For  string `json:"for"`
}

// Result is a deployment file, with the secrets to set and the notes to review.
type Result struct {
	Deployment string   `json:"deployment"`
	Secrets    []Secret `json:"secrets"`
	Notes      []Note   `json:"notes"`
	// Endpoints lists every receive location and send port in the export.
	Endpoints []Endpoint `json:"endpoints"`
	Flows     []Flow     `json:"flows"`
	Blockers  []Blocker  `json:"blockers"`
	Programs  []Program  `json:"orchestrations,omitempty"`
	Plan      Plan       `json:"plan"`
	// Warnings apply to all flows.
	Warnings []string `json:"warnings,omitempty"`
	// Values is an application's values file with BizTalk's addresses.
	Values string `json:"-"`
	// Components is the new content of [ComponentsFile], or nil if none is needed.
	Components []byte `json:"-"`
	// ValidatedDeployment sets Parsed if the result is valid, and otherwise Errors.
	Parsed *config.Deployment `json:"-"`
	Errors []string           `json:"errors,omitempty"`
	// Files holds the generated files that the steps list, by their slash-separated paths relative to
	// the deployment file. Files that were read from [Options].Files are not repeated.
	Files map[string][]byte `json:"-"`
}

// converter builds a deployment from an export.
type converter struct {
	x       *Export
	options Options
	// locations and ports are the endpoints of the deployment. ports excludes backups.
	locations []*location
	ports     []*port

	routing     routing
	stylesheets map[string]*portMap // by qualified name
	schemas     *schemaSet
	generated   generated
	secrets     []Secret
	secretNames map[string]bool
	hosts       map[string]string // by their names in the export
	queues      map[string]string // names by lowercase MSMQ address
	queueNames  names
	listeners   listeners
	// folderReaders has the locations that take files of any name, by folderKey.
	folderReaders map[string]string
	// typeSources caches the locations that are meant for each message type.
	typeSources map[string][]*location
	// windowsPaths means that the deployment is for Windows nodes.
	windowsPaths bool

	replacements  map[string]*replacement // by class
	componentUses map[string]componentUse

	variables  variables
	programs   []Program
	links      []programLink
	rejections rejections
	warnings   []string // about all flows
	walks      int
}

// Deployment generates the deployment file. Call it only once.
func (x *Export) Deployment(o Options) (*Result, error) {
	return newConverter(x, o, nil).convert()
}

func newConverter(x *Export, o Options, known rejections) *converter {
	return &converter{x: x, options: o, stylesheets: map[string]*portMap{}, secretNames: map[string]bool{}, componentUses: map[string]componentUse{},
		hosts: map[string]string{}, queues: map[string]string{}, queueNames: names{}, folderReaders: map[string]string{}, typeSources: map[string][]*location{},
		listeners: listeners{ports: map[string]int{}, paths: map[string]bool{}},
		variables: variables{names: names{}, byAddress: map[[2]string]string{}}, rejections: known}
}

func (c *converter) convert() (*Result, error) {
	x := c.x
	var err error
	if c.replacements, err = parseReplacements(c.options.Components); err != nil {
		return nil, err
	}
	c.schemas = newSchemaSet(c.options.Application)
	c.omitUnenlisted()
	c.addPrograms()
	c.blockRejectedEndpoints()
	c.locations = slices.DeleteFunc(slices.Clone(x.locations), func(l *location) bool { return l.skipped })
	c.ports = slices.DeleteFunc(slices.Clone(x.ports), func(p *port) bool { return p.skipped })
	c.windowsPaths = c.hasWindowsPaths()
	c.applyDesigns()
	c.subscribe()
	c.subscribeToPrograms()
	c.addSteps()
	c.addArchives()
	c.separateResponses()
	c.addRoutes()
	c.routeFailures()
	c.routeResponses()
	c.blockRejectedSteps()
	c.addOrchestrations()
	c.order()
	c.nameHosts()
	for _, l := range c.locations {
		c.convertLocation(l)
	}
	for _, p := range c.ports {
		c.convertPort(p)
	}
	c.checkCompleteness()
	c.warnAboutUnusedReplacements()
	return c.result()
}

func (c *converter) result() (*Result, error) {
	flows, blockers, plan := c.flows()
	root, locations := &section{}, c.locationSections()
	if c.isApplication() {
		c.variables.declare(root, c.options.Name)
	}
	root.add("hosts", c.hostSections(), "")
	root.add("receive_locations", locations, "")
	root.add("send_ports", c.portSections(), "")
	root.add("routes", c.routeSections(), "")
	slices.SortStableFunc(c.x.notes, func(a, b Note) int { return cmp.Or(strings.Compare(a.File, b.File), a.Line-b.Line) })
	r := &Result{Secrets: c.secrets, Notes: c.x.notes, Endpoints: c.x.summarize(), Flows: flows, Blockers: blockers, Programs: c.programs, Plan: plan}
	r.Files, r.Warnings = c.generated.files, append(c.enlistmentWarnings(), c.warnings...)
	var err error
	if r.Deployment, err = root.document(c.head(r)); err != nil {
		return nil, err
	}
	r.fit()
	if c.isApplication() {
		r.Components = c.componentsFile()
		r.Values, err = c.variables.valuesFile()
	}
	return r, err
}

// maxDeployment is the size limit of a deployment file.
const maxDeployment = 1 << 20

// fit removes the endpoints' comments from a file that is too large. They remain in the notes.
func (r *Result) fit() {
	if len(r.Deployment) <= maxDeployment {
		return
	}
	var kept strings.Builder
	for line := range strings.Lines(r.Deployment) {
		if !strings.HasPrefix(line, "  # ") {
			kept.WriteString(line)
		}
	}
	r.Deployment = kept.String()
	text := "comments on endpoints were left out, because a deployment file is limited to 1 MiB; keep this output instead"
	if len(r.Deployment) > maxDeployment {
		text = "exceeds the limit of 1 MiB; import unrelated applications separately, for separate clusters"
	}
	r.Notes = append(r.Notes, Note{File: "output", Line: 1, Of: "deployment", Text: text})
}

func (c *converter) nameHosts() {
	taken := names{}
	for _, title := range c.x.Hosts() {
		c.hosts[title] = taken.of(title, "host")
	}
}

// head returns the comment at the top of the file. Notes about the endpoints in the file are not
// repeated here, because the size of a deployment file is limited.
func (c *converter) head(r *Result) []string {
	if c.isApplication() {
		return []string{"Generated by fairlead import biztalk. See report.html for blockers, secrets and grants."}
	}
	lines := []string{"Generated from exported BizTalk bindings by fairlead import bindings.", "", r.headline()}
	if len(c.secrets) > 0 {
		lines = append(lines, "", "Set these secrets first. Each command prompts for the value:")
		for _, s := range c.secrets {
			lines = append(lines, fmt.Sprintf("  fairlead secret set %s   # %s", s.Name, oneLine(s.For)))
		}
	}
	if len(c.locations) > 0 {
		lines = append(lines, "", "Receive locations start as soon as this file is deployed. Disable their BizTalk counterparts first, or set",
			"enabled: false on any whose counterpart is still running. Otherwise both will pick up the same files.")
	}
	inFile := map[string]bool{}
	for _, e := range c.x.endpoints() {
		inFile[e.of] = !e.skipped
	}
	heading := []string{"", "To review, in addition to the comments below:"}
	for _, n := range r.Notes {
		if !inFile[n.Of] {
			lines, heading = append(append(lines, heading...), "  "+oneLine(n.String())), nil
		}
	}
	return lines
}

func (c *converter) hostSections() *section {
	receiving, sending := map[string]bool{}, map[string]bool{}
	for _, l := range c.locations {
		receiving[l.host] = true
	}
	for _, p := range c.ports {
		sending[p.host] = true
		if backup := p.backup(); backup != nil {
			sending[backup.host] = true
		}
	}
	s := &section{}
	for _, title := range slices.Sorted(maps.Keys(c.hosts)) {
		clustered := receiving[title] || slices.Contains(c.options.Clustered, title) || slices.Contains(c.options.Clustered, "all")
		comment := ""
		if receiving[title] {
			comment = "required for receive locations"
		}
		if receiving[title] || sending[title] {
			h := &section{head: []string{"host " + shortened(title)}}
			h.add("clustered", clustered, comment)
			s.add(c.hosts[title], h, "")
		}
	}
	return s
}

func (c *converter) convertLocation(l *location) {
	e, schedule := c.entry(&l.endpoint), &section{}
	adapter, every := receivers[l.converterName()](e, schedule)
	e.replaceBehaviors()
	e.noteReader(adapter)
	e.extractAddresses(adapter)
	e.reportUnhandled()
	if every > 0 || slices.Contains(l.props.names, "pollingInterval") { // an interval of 0 means continuous polling
		schedule.fields = append([]field{{"every", duration(max(every, time.Second)), ""}}, schedule.fields...)
	}
	e.addWindow(schedule)
	s := &l.section
	s.add("host", c.hosts[l.host], "")
	s.add("adapter", adapter, "")
	s.add("endpoint", e.settings, "")
	s.add("schedule", schedule, "")
	if l.replyFrom != "" {
		s.add("reply_from", l.replyFrom, "")
	}
	if l.track {
		s.add("track", config.TrackContent, "")
	}
	l.writeOrder()
	if l.splits && l.recoverable {
		s.add("on_bad_part", config.FailPart, "recoverable interchange processing")
	}
}

// convertPort converts a port and its backup.
func (c *converter) convertPort(p *port) {
	const maxAttempts = 1000
	e := c.entry(&p.endpoint)
	adapter := senders[p.converterName()](e)
	e.replaceBehaviors()
	e.checkReaders(adapter)
	e.extractAddresses(adapter)
	e.reportUnhandled()
	s := &p.section
	s.add("host", c.hosts[p.host], "")
	s.add("adapter", adapter, "")
	s.add("endpoint", e.settings, "")
	retry := &section{inline: true}
	retry.add("attempts", min(p.attempts, maxAttempts), "")
	if p.attempts > maxAttempts {
		p.note("retry count %d was reduced to the maximum of %d; an outage of the destination uses no attempts", p.attempts, maxAttempts)
	}
	if p.interval > 0 {
		retry.add("interval", duration(time.Duration(min(p.interval, 1<<20))*time.Minute), "")
	} else if p.attempts > 0 {
		p.note("retry interval 0 was replaced by the default interval")
	}
	s.add("retry", retry, "")
	p.writeResponseTo()
	e.addWindow(s)
	if p.ordered {
		s.add("ordered", true, "")
	}
	if p.ordered && p.stops {
		s.add("on_failure", config.FailureHolds, "")
	}
	if backup := p.backup(); backup != nil {
		s.add("backup", backup.name, "")
		backup.namelessSource = p.namelessSource
		c.convertPort(backup)
	}
}

func (c *converter) locationSections() *section {
	all := &section{}
	for _, l := range c.locations {
		switch {
		case len(l.gaps) > 0:
			l.section.add("enabled", false, "incomplete")
		case c.isApplication():
			l.section.add("enabled", c.variables.enabled(l), "")
		case !l.enabled:
			l.section.add("enabled", false, "disabled in BizTalk")
		}
		l.writeProcessing(&l.section, l.unfinishedSteps)
		l.section.head = l.comments()
		all.add(l.name, &l.section, "")
	}
	return all
}

func (c *converter) portSections() *section {
	all := &section{}
	for _, p := range c.ports {
		for _, transport := range []*port{p, p.backup()} {
			if transport != nil {
				// Both transports share the port's pipeline, maps and failure routing.
				p.writeProcessing(&transport.section, p.guarded)
				transport.section.head = transport.comments()
				all.add(transport.name, &transport.section, "")
			}
		}
	}
	return all
}
