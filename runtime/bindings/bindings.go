package bindings

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// File is one exported file.
type File struct {
	Name string
	Data []byte
}

// Note is something that the user needs to review: a setting that has no equivalent in Fairlead
// or behaves differently, or an assumption that the converter made.
type Note struct {
	File string `json:"file"`
	Line int    `json:"line"`
	// Of names the port, location or orchestration.
	Of   string `json:"of"`
	Text string `json:"text"`
}

func (n Note) String() string { return fmt.Sprintf("%s:%d: %s: %s", n.File, n.Line, n.Of, n.Text) }

// Export is the parsed content of the exported files.
type Export struct {
	reader    reader
	locations []*location
	ports     []*port
	groups    []portGroup
	notes     []Note
	portNames names
}

// endpoint is what locations and ports have in common.
type endpoint struct {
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
	notes   []string // written as comments on the endpoint
}

type location struct {
	endpoint
	receivePort string
	enabled     bool
	track       bool
}

type port struct {
	endpoint
	filter    *element
	attempts  int
	interval  int // minutes
	ordered   bool
	stops     bool // stops sending at the first failure
	secondary *port
}

// portGroup is a send port group: several ports that share one filter.
type portGroup struct {
	file   string
	title  string
	filter *element
	ports  []string
}

// Read parses exported files. Ports in one file may subscribe to locations in another.
func Read(files []File) (*Export, error) {
	x := &Export{}
	for _, f := range files {
		if len(f.Data) > MaxFile {
			return nil, fmt.Errorf("%s is larger than %d MB", f.Name, MaxFile>>20)
		}
		root, err := x.reader.parse(f.Data, 1)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name, err)
		}
		if !strings.EqualFold(root.name, "BindingInfo") {
			return nil, fmt.Errorf("%s:%d: not a bindings export: the root element is <%s>, not <BindingInfo>", f.Name, root.line, shortened(root.name))
		}
		if err := x.read(f.Name, root); err != nil {
			return nil, err
		}
	}
	x.nameAll()
	return x, nil
}

func (x *Export) note(file string, at *element, of, format string, args ...any) {
	x.notes = append(x.notes, Note{File: file, Line: at.line, Of: of, Text: fmt.Sprintf(format, args...)})
}

func (x *Export) read(file string, root *element) error {
	for _, module := range root.child("ModuleRefCollection").all("ModuleRef") {
		for _, s := range module.child("Services").all("Service") {
			x.note(file, s, "orchestration "+shortened(s.attribute("Name")), "has no equivalent; replace it with your own program, using a send port to feed it and a receive location to collect its output")
		}
	}
	for _, p := range root.child("SendPortCollection").all("SendPort") {
		if err := x.readPort(file, p); err != nil {
			return err
		}
	}
	for _, g := range root.child("DistributionListCollection").all("DistributionList") {
		group := portGroup{file: file, title: g.attribute("Name"), filter: g.child("Filter")}
		for _, ref := range g.child("SendPorts").children {
			group.ports = append(group.ports, ref.attribute("Name"))
		}
		x.groups = append(x.groups, group)
	}
	for _, p := range root.child("ReceivePortCollection").all("ReceivePort") {
		if err := x.readReceivePort(file, p); err != nil {
			return err
		}
	}
	for _, p := range root.child("PartyCollection").children {
		x.note(file, p, "party "+shortened(p.attribute("Name")), "has no equivalent")
	}
	return nil
}

const passThrough = "PassThru"

// pipeline adds a note if the pipeline is not a pass-through.
func (x *Export) pipeline(e *endpoint, p *element) {
	if name := p.attribute("Name"); name != "" && !strings.Contains(name, passThrough) {
		x.note(e.file, p, e.of, "pipeline %s has no equivalent; content is passed through unchanged", shortened(name))
		e.notes = append(e.notes, "used BizTalk pipeline "+shortened(name))
	}
}

func (x *Export) maps(e *endpoint, transforms *element) {
	for _, t := range transforms.children {
		name := t.attribute("FullName")
		if name == "" {
			name = t.attribute("Name")
		}
		x.note(e.file, t, e.of, "map %s has no equivalent; content is passed through unchanged", shortened(name))
		e.notes = append(e.notes, "used BizTalk map "+shortened(name))
	}
}

func (x *Export) readPort(file string, e *element) error {
	title := e.attribute("Name")
	of := "send port " + shortened(title)
	switch {
	case isTrue(e.attribute("IsTwoWay")):
		x.note(file, e, of, "skipped: two-way send ports are not supported")
		return nil
	case strings.EqualFold(e.attribute("IsStatic"), "false"):
		x.note(file, e, of, "skipped: dynamic send ports are not supported; use placeholders in a port's directory, name, to or subject instead")
		return nil
	}
	primary, err := x.readTransport(file, e.child("PrimaryTransport"), title, of)
	if err != nil {
		return err
	}
	primary.filter = e.child("Filter")
	x.pipeline(&primary.endpoint, e.child("TransmitPipeline"))
	x.maps(&primary.endpoint, e.child("Transforms"))
	primary.ordered = primary.ordered || isTrue(e.value("OrderedDelivery"))
	primary.stops = isTrue(e.value("StopSendingOnFailure"))
	if p := e.value("Priority"); p != "" && p != "5" {
		x.note(file, e.child("Priority"), of, "priority %s has no equivalent; use rate and max_in_flight to throttle other ports", shortened(p))
	}
	if second := e.child("SecondaryTransport"); second.value("Address") != "" {
		if primary.secondary, err = x.readTransport(file, second, title+"-backup", of+", backup"); err != nil {
			return err
		}
	}
	x.ports = append(x.ports, primary)
	return nil
}

func (x *Export) readTransport(file string, t *element, title, of string) (*port, error) {
	p := &port{endpoint: endpoint{file: file, at: t, of: of, title: title, address: t.value("Address"),
		adapter: t.child("TransportType").attribute("Name"), host: t.child("SendHandler").attribute("Name")}}
	if p.adapter == "" {
		p.adapter = t.child("SendHandler").child("TransportType").attribute("Name")
	}
	var err error
	if p.props, err = x.reader.properties(t.child("TransportTypeData")); err != nil {
		return nil, fmt.Errorf("%s:%d: %s: %w", file, t.child("TransportTypeData").line, of, err)
	}
	if p.window, err = windowOf(t.value("ServiceWindowEnabled"), t.value("FromTime"), t.value("ToTime")); err != nil {
		return nil, fmt.Errorf("%s:%d: %s: service window: %w", file, t.line, of, err)
	}
	p.attempts, p.interval = wholeNumber(t.value("RetryCount"), 3), wholeNumber(t.value("RetryInterval"), 5)
	p.ordered = isTrue(t.value("OrderedDelivery"))
	return p, nil
}

func wholeNumber(text string, otherwise int) int {
	if n, err := strconv.Atoi(text); err == nil && n >= 0 {
		return n
	}
	return otherwise
}

// trackBodies is the mask of the receive port tracking flags that enable message body tracking.
const trackBodies = 1 | 2

func (x *Export) readReceivePort(file string, p *element) error {
	title := p.attribute("Name")
	if isTrue(p.attribute("IsTwoWay")) {
		x.note(file, p, "receive port "+shortened(title), "skipped: two-way receive ports are not supported")
		return nil
	}
	for _, l := range p.child("ReceiveLocations").all("ReceiveLocation") {
		found := &location{receivePort: title, enabled: isTrue(l.value("Enable")), track: wholeNumber(p.value("Tracking"), 0)&trackBodies != 0,
			endpoint: endpoint{file: file, at: l, title: l.attribute("Name"), address: l.value("Address"),
				adapter: l.child("ReceiveLocationTransportType").attribute("Name"), host: l.child("ReceiveHandler").attribute("Name")}}
		found.of = "receive location " + shortened(found.title)
		data := l.child("ReceiveLocationTransportTypeData")
		var err error
		if found.props, err = x.reader.properties(data); err != nil {
			return fmt.Errorf("%s:%d: %s: %w", file, data.line, found.of, err)
		}
		if found.window, err = windowOf(l.value("ReceiveLocationServiceWindowEnabled"), l.value("ReceiveLocationFromTime"), l.value("ReceiveLocationToTime")); err != nil {
			return fmt.Errorf("%s:%d: %s: service window: %w", file, l.line, found.of, err)
		}
		if zone := l.value("ScheduleTimeZone"); found.window.on && zone != "" && !strings.EqualFold(zone, "UTC") {
			x.note(file, l, found.of, "schedule uses time zone %s; check the hours of its window", shortened(zone))
		}
		if missing := found.window.recurrence(l); missing != "" {
			x.note(file, l, found.of, "%s", missing)
		}
		for _, date := range []string{"Start", "End"} {
			if isTrue(l.value("ReceiveLocation" + date + "DateEnabled")) {
				x.note(file, l, found.of, "%s date %s has no equivalent; use fairlead location start and fairlead location stop", strings.ToLower(date), shortened(l.value("ReceiveLocation"+date+"Date")))
			}
		}
		x.pipeline(&found.endpoint, l.child("ReceivePipeline"))
		x.maps(&found.endpoint, p.child("Transforms"))
		x.locations = append(x.locations, found)
	}
	return nil
}

var (
	nonNameChars  = regexp.MustCompile(`[^a-z0-9]+`)
	camelBoundary = regexp.MustCompile(`([a-z0-9])([A-Z])`)
)

// slug converts text to a valid Fairlead name of at most the given length.
func slug(text string, most int) string {
	text = strings.Trim(nonNameChars.ReplaceAllString(strings.ToLower(camelBoundary.ReplaceAllString(text, "$1-$2")), "-"), "-")
	return strings.TrimRight(text[:min(len(text), most)], "-")
}

// names assigns unique names within one namespace.
type names map[string]bool

func (n names) of(title, otherwise string) string {
	const most = 50 // leaves room for a disambiguating suffix
	base := slug(title, most)
	if base == "" {
		base = otherwise
	}
	name := base
	for i := 2; n[name]; i++ {
		name = fmt.Sprintf("%s-%d", base, i)
	}
	n[name] = true
	return name
}

func (x *Export) nameAll() {
	locations, ports := names{}, names{}
	x.portNames = ports
	for _, l := range x.locations {
		l.name = locations.of(l.title, "location")
	}
	for _, p := range x.ports {
		p.name = ports.of(p.title, "port")
		if p.secondary != nil {
			p.secondary.name = ports.of(p.name+"-backup", "port")
		}
	}
}

// SendingHosts returns the hosts that only send. The export does not record whether they were
// clustered. Hosts that receive must always be clustered in Fairlead.
func (x *Export) SendingHosts() []string {
	receive, send := map[string]bool{}, map[string]bool{}
	for _, l := range x.locations {
		receive[l.host] = true
	}
	for _, p := range x.ports {
		if !receive[p.host] {
			send[p.host] = true
		}
	}
	return slices.Sorted(maps.Keys(send))
}

// HasWindows reports whether the export contains service windows. Their times are in UTC.
func (x *Export) HasWindows() bool {
	return slices.ContainsFunc(x.locations, func(l *location) bool { return l.window.on }) ||
		slices.ContainsFunc(x.ports, func(p *port) bool { return p.window.on })
}

// Hosts returns the names of all hosts in the export.
func (x *Export) Hosts() []string {
	all := map[string]bool{}
	for _, l := range x.locations {
		all[l.host] = true
	}
	for _, p := range x.ports {
		all[p.host] = true
	}
	return slices.Sorted(maps.Keys(all))
}
