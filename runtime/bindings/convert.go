package bindings

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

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
	// Drives maps Windows drive letters to directories on the nodes, such as C to /srv/c.
	Drives map[string]string
	// Broker is the URL of the broker that replaces MSMQ, such as nats://10.0.0.21:4222.
	Broker string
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
}

// converter builds a deployment from an export.
type converter struct {
	x         *Export
	options   Options
	routeList []route
	secrets   []Secret
	hosts     map[string]string // by their names in the export
	// windowsPaths means that the deployment is for Windows nodes.
	windowsPaths bool
}

// Deployment generates the deployment file. Call it only once.
func (x *Export) Deployment(o Options) (*Result, error) {
	c := &converter{x: x, options: o, hosts: map[string]string{}}
	c.windowsPaths = c.hasWindowsPaths()
	c.nameHosts()
	c.routes()
	locations, ports := c.locations(), c.ports()
	c.order(locations, ports)
	root := &section{}
	root.add("hosts", c.hostSections(), "")
	root.add("receive_locations", entries(locations), "")
	root.add("send_ports", entries(ports), "")
	root.add("routes", c.routeSections(), "")
	slices.SortStableFunc(x.notes, func(a, b Note) int {
		if a.File != b.File {
			return strings.Compare(a.File, b.File)
		}
		return a.Line - b.Line
	})
	text, err := root.document(c.head())
	if err != nil {
		return nil, err
	}
	return &Result{Deployment: text, Secrets: c.secrets, Notes: x.notes}, nil
}

func (c *converter) nameHosts() {
	taken := names{}
	all := map[string]bool{}
	for _, l := range c.x.locations {
		all[l.host] = true
	}
	for _, p := range c.x.ports {
		all[p.host] = true
	}
	for _, title := range slices.Sorted(maps.Keys(all)) {
		c.hosts[title] = taken.of(title, "host")
	}
}

// head returns the comment at the top of the file.
func (c *converter) head() []string {
	lines := []string{"Generated from exported BizTalk bindings by fairlead import bindings."}
	if len(c.secrets) > 0 {
		lines = append(lines, "", "Set these secrets first. Each command prompts for the value:")
		for _, s := range c.secrets {
			lines = append(lines, fmt.Sprintf("  fairlead secret set %s   # %s", s.Name, oneLine(s.For)))
		}
	}
	if len(c.x.locations) > 0 {
		lines = append(lines, "", "Receive locations start as soon as this file is deployed. Disable their BizTalk counterparts first, or set",
			"enabled: false on any whose counterpart is still running. Otherwise both will pick up the same files.")
	}
	if len(c.x.notes) > 0 {
		lines = append(lines, "", "To review:")
		for _, n := range c.x.notes {
			lines = append(lines, "  "+oneLine(n.String()))
		}
	}
	return lines
}

func (c *converter) hostSections() *section {
	receiving, sending := map[string]bool{}, map[string]bool{}
	for _, l := range c.x.locations {
		if _, served := c.receivers()[strings.ToUpper(l.adapter)]; served {
			receiving[l.host] = true
		}
	}
	for _, p := range c.x.ports {
		if c.included(p) {
			sending[p.host] = true
			if p.secondary != nil && c.supported(p.secondary) {
				sending[p.secondary.host] = true
			}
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

func (c *converter) routeSections() []*section {
	var all []*section
	for _, r := range c.routeList {
		s := &section{}
		if r.when != "" {
			s.add("when", r.when, "")
		}
		s.add("to", r.to, "")
		all = append(all, s)
	}
	return all
}

// entry is one location or port of the deployment.
type entry struct {
	c *converter
	*endpoint
	name     string
	settings *section // the adapter's
	section  *section
}

func entries(all []*entry) *section {
	s := &section{}
	for _, e := range all {
		if e.section.head == nil {
			e.section.head = append([]string{e.of}, e.notes...)
		}
		s.add(e.name, e.section, "")
	}
	return s
}

func (c *converter) entry(e *endpoint, name string) *entry {
	return &entry{c: c, endpoint: e, name: name, settings: &section{}, section: &section{}}
}

// note adds a note about the endpoint, both to the list and as a comment on its settings.
func (e *entry) note(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	n := Note{File: e.file, Line: e.at.line, Of: e.of, Text: text}
	if !slices.Contains(e.c.x.notes, n) {
		e.c.x.notes = append(e.c.x.notes, n)
	}
	if !slices.Contains(e.notes, text) {
		e.notes = append(e.notes, text)
	}
}

var variable = regexp.MustCompile(`\$\{([A-Za-z_][A-Za-z0-9_]*)\}`)

// set writes an adapter setting. A ${NAME} placeholder from a deployment framework becomes a
// reference to an environment variable on the node.
func (e *entry) set(key string, value any) {
	if text, ok := value.(string); ok {
		e.variables(text)
		value = escaped(text)
	}
	e.settings.add(key, value, "")
}

func (e *entry) variables(text string) {
	for _, found := range variable.FindAllStringSubmatch(text, -1) {
		e.note("${env:%s} replaces a deployment placeholder; set the variable on each node, or replace it with the value", found[1])
	}
}

func escaped(text string) string {
	const mark = "\x00"
	text = strings.ReplaceAll(text, mark, "")
	text = variable.ReplaceAllString(text, mark+"{env:$1}")
	return strings.ReplaceAll(strings.ReplaceAll(text, "${", "$${"), mark, "$")
}

// secret writes a secret reference and adds the secret to the list of those to set.
func (e *entry) secret(key, name, what string) {
	name = slug(name, 100)
	if name == "" {
		name = e.name
	}
	s := Secret{Name: name, For: what}
	if !slices.ContainsFunc(e.c.secrets, func(other Secret) bool { return other.Name == name }) {
		e.c.secrets = append(e.c.secrets, s)
	}
	e.settings.add(key, "${secret:"+name+"}", "")
}

// login writes the user and a password reference, unless user is empty.
func (e *entry) login(user, server string) {
	if user == "" {
		return
	}
	e.set("user", user)
	e.secret("password", user+"-at-"+server, "password for "+user+" at "+server)
}

// addWindow writes the service window to s.
func (e *entry) addWindow(s *section) {
	if !e.window.on {
		return
	}
	utc := e.window.text(0)
	if e.c.options.Zone == nil {
		s.add("window", utc, "in UTC, as exported")
		e.note("service window %s is in UTC and does not follow local time; pass --timezone to convert it", utc)
		return
	}
	winter, summer := offsets(e.c.options.Zone)
	comment := ""
	if e.window.text(winter) != utc {
		comment = "was " + utc + " in UTC"
	}
	if e.window.text(winter) != e.window.text(summer) {
		comment += "; if it was configured in summer, use " + e.window.text(summer)
		e.note("service window %s UTC was converted to %s, assuming that it was configured in winter; if it was configured in summer, use %s", utc, e.window.text(winter), e.window.text(summer))
	}
	s.add("window", e.window.text(winter), comment)
	s.add("timezone", e.c.options.Zone.String(), "")
}

func (c *converter) locations() (all []*entry) {
	for _, l := range c.x.locations {
		e := c.entry(&l.endpoint, l.name)
		make, served := c.receivers()[strings.ToUpper(l.adapter)]
		if !served {
			e.note("skipped: there is no adapter for %s", shortened(l.adapter))
			continue
		}
		schedule := &section{}
		adapter, every := make(e, schedule)
		for _, left := range l.props.unhandled() {
			e.note("%s has no equivalent", left)
		}
		if every > 0 || slices.Contains(l.props.names, "pollingInterval") { // an interval of 0 means continuous polling
			schedule.fields = append([]field{{"every", duration(max(every, time.Second)), ""}}, schedule.fields...)
		}
		e.addWindow(schedule)
		s := e.section
		s.add("host", c.hosts[l.host], "")
		s.add("adapter", adapter, "")
		s.add("endpoint", e.settings, "")
		if len(schedule.fields) > 0 {
			s.add("schedule", schedule, "")
		}
		if !l.enabled || adapter == "queue" && c.options.Broker == "" {
			s.add("enabled", false, "")
		}
		if l.track {
			s.add("track", config.TrackContent, "")
		}
		if !slices.ContainsFunc(c.routeList, func(r route) bool { return r.location == "" || r.location == l.name }) {
			e.note("no send port subscribes to it (an orchestration may have), so its messages would be suspended; add a route")
		}
		all = append(all, e)
	}
	return all
}

// included reports whether a port is part of the deployment.
func (c *converter) included(p *port) bool { return c.supported(p) }

func (c *converter) supported(p *port) bool {
	_, ok := c.senders()[strings.ToUpper(p.adapter)]
	return ok
}

func (c *converter) ports() (all []*entry) {
	for _, p := range c.x.ports {
		if !c.supported(p) {
			c.entry(&p.endpoint, p.name).note("skipped: there is no adapter for %s", shortened(p.adapter))
			continue
		}
		if !slices.ContainsFunc(c.routeList, func(r route) bool { return slices.Contains(r.to, p.name) }) {
			c.entry(&p.endpoint, p.name).note("no filter routes messages to it (an orchestration may have used it); add a route")
		}
		for i, source := range c.fileNames(p) {
			name := p.name
			if i > 0 {
				name = c.split(p, source)
			}
			made := c.port(p, name, source)
			if i > 0 {
				made[0].section.head = []string{"same as " + p.name + ", for messages that have " + source.placeholder}
			}
			all = append(all, made...)
		}
	}
	return all
}

// port writes one port, and its backup.
func (c *converter) port(p *port, name string, source sourceName) (all []*entry) {
	e := c.entry(&p.endpoint, name)
	s := e.section
	adapter := c.senders()[strings.ToUpper(p.adapter)](e, source)
	for _, left := range p.props.unhandled() {
		e.note("%s has no equivalent", left)
	}
	s.add("host", c.hosts[p.host], "")
	s.add("adapter", adapter, "")
	s.add("endpoint", e.settings, "")
	retry := &section{inline: true}
	retry.add("attempts", min(p.attempts, 1000), "")
	if p.interval > 0 {
		retry.add("interval", duration(time.Duration(min(p.interval, 1<<20))*time.Minute), "")
	}
	s.add("retry", retry, "")
	e.addWindow(s)
	all = append(all, e)
	switch second := p.secondary; {
	case second == nil:
	case !c.supported(second):
		c.entry(&second.endpoint, second.name).note("skipped: there is no adapter for %s", shortened(second.adapter))
	case p.ordered:
		e.note("backup %s was skipped: the port is ordered, and messages sent to a backup could overtake others", shortened(second.address))
	default:
		backup := second.name
		if name != p.name {
			backup = c.x.portNames.of(name+"-backup", "port")
		}
		s.add("backup", backup, "")
		made := c.port(second, backup, source)
		if name != p.name {
			made[0].section.head = []string{"same as " + second.name}
		}
		all = append(all, made...)
	}
	return all
}

// order marks ordered ports, and the locations that feed them, as ordered.
func (c *converter) order(locations, ports []*entry) {
	byName := map[string]*entry{}
	for _, e := range ports {
		byName[e.name] = e
	}
	ordered := map[string]bool{}
	for _, p := range c.x.ports {
		if p.ordered && byName[p.name] != nil {
			if conflict := c.conflictingBackup(p.name, byName); conflict != "" {
				byName[p.name].note("ordered delivery was dropped: the same messages also go to %s, whose backup would break the order; remove either the ordering or that backup", conflict)
				continue
			}
			names := []string{} // one port per source adapter
			for _, e := range ports {
				if e.endpoint == &p.endpoint {
					e.section.add("ordered", true, "")
					names = append(names, e.name)
				}
			}
			for _, l := range locations {
				if !ordered[l.name] && slices.ContainsFunc(names, func(port string) bool { return c.reaches(l.name, port) }) {
					ordered[l.name] = true
					l.section.add("ordered", true, "port "+p.name+" is ordered")
					if p.stops {
						l.section.add("on_failure", config.FailureHolds, "")
					}
				}
			}
		} else if p.stops && byName[p.name] != nil {
			byName[p.name].note("stop sending on failure was dropped, because it applies only to ordered delivery")
		}
	}
}

func (c *converter) reaches(location, port string) bool {
	return slices.ContainsFunc(c.routeList, func(r route) bool {
		return (r.location == "" || r.location == location) && slices.Contains(r.to, port)
	})
}

// conflictingBackup returns a port that has a backup and shares a source location with the given
// ordered port, or "".
func (c *converter) conflictingBackup(port string, ports map[string]*entry) string {
	for _, l := range c.x.locations {
		if !c.reaches(l.name, port) {
			continue
		}
		for _, r := range c.routeList {
			for _, other := range r.to {
				if e := ports[other]; e != nil && e.section.has("backup") && c.reaches(l.name, other) {
					return other
				}
			}
		}
	}
	return ""
}
