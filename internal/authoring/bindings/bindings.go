package bindings

import (
	"fmt"
	"maps"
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
	// Incomplete means that the note is also listed in [Endpoint].Lacks.
	Incomplete bool `json:"incomplete,omitempty"`
}

func (n Note) String() string { return fmt.Sprintf("%s:%d: %s: %s", n.File, n.Line, n.Of, n.Text) }

// Export is the parsed content of the exported files.
type Export struct {
	reader         reader
	locations      []*location
	ports          []*port
	groups         []portGroup
	orchestrations map[string]*orchestration // by name
	notes          []Note
	noted          map[Note]bool
	portNames      names
	locationNames  names

	files []File
	// overrides reports whether the definitions in one file replace those in a later one.
	overrides func(first, later string) bool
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
	return read(files, func(_, _ string) bool { return false })
}

func read(files []File, overrides func(first, later string) bool) (*Export, error) {
	x := &Export{noted: map[Note]bool{}, orchestrations: map[string]*orchestration{}, files: files, overrides: overrides}
	defined := definitions{}
	for _, f := range files {
		if len(f.Data) > MaxFile {
			return nil, fmt.Errorf("%s is larger than %d MB", f.Name, MaxFile>>20)
		}
		root, err := x.reader.parseFile(f.Data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name, err)
		}
		if !strings.EqualFold(root.name, "BindingInfo") {
			return nil, fmt.Errorf("%s:%d: not a bindings export: the root element is <%s>, not <BindingInfo>", f.Name, root.line, shortened(root.name))
		}
		if err := defined.removeRepeats(f.Name, root, overrides); err != nil {
			return nil, err
		}
		if err := x.read(f.Name, root); err != nil {
			return nil, err
		}
	}
	x.nameAll()
	return x, nil
}

func (x *Export) note(file string, at *element, of, format string, args ...any) {
	x.add(Note{File: file, Line: at.line, Of: of, Text: fmt.Sprintf(format, args...)})
}

// add adds a note and reports whether it is new.
func (x *Export) add(n Note) bool {
	if x.noted[n] {
		return false
	}
	x.noted[n] = true
	x.notes = append(x.notes, n)
	return true
}

func (x *Export) read(file string, root *element) error {
	for _, module := range root.child("ModuleRefCollection").all("ModuleRef") {
		for _, s := range module.child("Services").all("Service") {
			if isEmpty := len(s.attributes) == 0 && len(s.children) == 0; !isEmpty {
				x.readOrchestration(file, s)
			}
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

func (x *Export) readPort(file string, e *element) error {
	title := e.attribute("Name")
	of := "send port " + shortened(title)
	p := &port{endpoint: endpoint{x: x, file: file, at: e, of: of, title: title}}
	switch {
	case strings.EqualFold(e.attribute("IsStatic"), "false"):
		p.skip("dynamic send ports are not supported; use placeholders in a port's directory, name, to or subject instead")
	default:
		var err error
		if p, err = x.readTransport(file, e.child("PrimaryTransport"), title, of); err != nil {
			return err
		}
		if second := e.child("SecondaryTransport"); second.value("Address") != "" {
			if p.secondary, err = x.readTransport(file, second, title+"-backup", of+", backup"); err != nil {
				return err
			}
		}
		p.readProcessing(e)
		if isTrue(e.attribute("IsTwoWay")) {
			p.readResponseLeg(e.child("ReceivePipeline"), e.child("ReceivePipelineData"), e.child("InboundTransforms"))
			if !p.usesSQL() {
				p.skipUnlessHTTP()
			}
		}
	}
	p.filter = e.child("Filter")
	x.ports = append(x.ports, p)
	return nil
}

// readProcessing reads the settings that apply to both transports of a port.
func (p *port) readProcessing(e *element) {
	p.readPipeline(e.child("TransmitPipeline"), e.child("SendPipelineData"))
	p.maps = e.child("Transforms").children
	p.routesFailures = isTrue(e.value("RouteFailedMessage"))
	p.ordered = p.ordered || isTrue(e.value("OrderedDelivery"))
	p.stops = isTrue(e.value("StopSendingOnFailure"))
	if priority := e.value("Priority"); priority != "" && priority != "5" {
		p.noteAt(e.child("Priority"), "priority %s has no equivalent; use rate and max_in_flight to throttle other ports", shortened(priority))
	}
	if wholeNumber(e.value("Tracking"), 0)&trackSentBodies != 0 {
		p.noteAt(e.child("Tracking"), "message body tracking is set per receive location in Fairlead; set track: content on the locations that feed this port")
	}
	p.certificate = e.child("EncryptionCert")
}

func (x *Export) readTransport(file string, t *element, title, of string) (*port, error) {
	p := &port{endpoint: endpoint{x: x, file: file, at: t, of: of, title: title, address: t.value("Address"),
		adapter: t.child("TransportType").attribute("Name"), host: t.child("SendHandler").attribute("Name")}}
	if p.adapter == "" {
		p.adapter = t.child("SendHandler").child("TransportType").attribute("Name")
	}
	if senders[p.converterName()] == nil {
		p.skipAdapter()
		return p, nil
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

// Masks of the tracking flags that enable message body tracking.
const (
	trackReceivedBodies = 1 | 2
	trackSentBodies     = 4 | 8
)

func (x *Export) readReceivePort(file string, p *element) error {
	shared := location{receivePort: p.attribute("Name"), track: wholeNumber(p.value("Tracking"), 0)&trackReceivedBodies != 0,
		endpoint: endpoint{x: x, file: file, maps: p.child("Transforms").children, routesFailures: isTrue(p.value("RouteFailedMessage"))}}
	twoWay, authenticates := isTrue(p.attribute("IsTwoWay")), wholeNumber(p.value("Authentication"), 0) != 0
	for _, e := range p.child("ReceiveLocations").all("ReceiveLocation") {
		l := shared
		l.at, l.title, l.address, l.enabled = e, e.attribute("Name"), e.value("Address"), isTrue(e.value("Enable"))
		l.adapter, l.host = e.child("ReceiveLocationTransportType").attribute("Name"), e.child("ReceiveHandler").attribute("Name")
		l.of = "receive location " + shortened(l.title)
		x.locations = append(x.locations, &l)
		if err := l.read(); err != nil {
			return err
		}
		if twoWay {
			l.readResponseLeg(e.child("SendPipeline"), e.child("SendPipelineData"), p.child("OutboundTransforms"))
			l.skipUnlessHTTP()
		}
		if authenticates {
			l.lacks("its receive port accepted messages only from known parties, and Fairlead has no parties; verify senders with a pgp or command step")
		}
	}
	return nil
}

func (l *location) read() (err error) {
	e := l.at
	data := e.child("ReceiveLocationTransportTypeData")
	if l.props, err = l.x.reader.properties(data); err != nil {
		return fmt.Errorf("%s:%d: %s: %w", l.file, data.line, l.of, err)
	}
	l.readPipeline(e.child("ReceivePipeline"), e.child("ReceivePipelineData"))
	l.readOperations()
	if receivers[l.converterName()] == nil {
		l.skipAdapter()
		return nil
	}
	if l.window, err = windowOf(e.value("ReceiveLocationServiceWindowEnabled"), e.value("ReceiveLocationFromTime"), e.value("ReceiveLocationToTime")); err != nil {
		return fmt.Errorf("%s:%d: %s: service window: %w", l.file, e.line, l.of, err)
	}
	if zone := e.value("ScheduleTimeZone"); l.window.on && zone != "" && !strings.EqualFold(zone, "UTC") {
		l.lacks("schedule uses time zone %s; check the hours of its window", shortened(zone))
	}
	if missing := l.window.recurrence(e); missing != "" {
		l.lacks("%s", missing)
	}
	for _, date := range []string{"Start", "End"} {
		if isTrue(e.value("ReceiveLocation" + date + "DateEnabled")) {
			l.lacks("%s date %s has no equivalent; use fairlead location start and fairlead location stop", strings.ToLower(date), shortened(e.value("ReceiveLocation"+date+"Date")))
		}
	}
	return nil
}

// SendingHosts returns the hosts that only send. The export does not record whether they were
// clustered. Hosts that receive are always clustered, which suits every source.
func (x *Export) SendingHosts() []string {
	receive, send := map[string]bool{}, map[string]bool{}
	for _, l := range x.locations {
		receive[l.host] = receive[l.host] || !l.skipped
	}
	for _, p := range x.ports {
		if !p.skipped && !receive[p.host] {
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
	for _, e := range x.endpoints() {
		if !e.skipped || e.host != "" {
			all[e.host] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}
