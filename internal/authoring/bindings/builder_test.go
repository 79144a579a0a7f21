package bindings

import (
	"fmt"
	"html"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/route"
)

const (
	xmlReceive    = `<ReceivePipeline Name="Microsoft.BizTalk.DefaultPipelines.XMLReceive"/>`
	ediReceive    = `<ReceivePipeline Name="Microsoft.BizTalk.Edi.DefaultPipelines.EdiReceive"/>`
	routeFailures = `<RouteFailedMessage>true</RouteFailedMessage>`
	backupToDisk  = `<SecondaryTransport><Address>/spare/%MessageID%</Address><TransportType Name="FILE"/></SecondaryTransport>`
)

// receivePort returns a receive port with one FILE location of the same name.
func receivePort(name, inLocation, inPort string) string {
	return fmt.Sprintf(`<ReceivePort Name="%s">%s<ReceiveLocations><ReceiveLocation Name="%[1]s">%[3]s<Address>/in/%[1]s/*</Address>
<ReceiveLocationTransportType Name="FILE"/><Enable>true</Enable></ReceiveLocation></ReceiveLocations></ReceivePort>`, name, inPort, inLocation)
}

// sendPort returns a FILE port. Its filter is written as "PROPERTY OP VALUE && ... || ...".
func sendPort(name, filter, more string) string {
	return fmt.Sprintf(`<SendPort Name="%s">%s<PrimaryTransport><Address>/out/%[1]s/%%MessageID%%.xml</Address><TransportType Name="FILE"/></PrimaryTransport>
<Filter>%[3]s</Filter></SendPort>`, name, more, filterXML(filter))
}

func filterXML(filter string) (xml string) {
	for group := range strings.SplitSeq(filter, " || ") {
		xml += "<Group>"
		for s := range strings.SplitSeq(group, " && ") {
			if words := append(strings.SplitN(s, " ", 3), ""); s != "" {
				xml += fmt.Sprintf(`<Statement Property="%s" Operator="%d" Value="%s"/>`, words[0], slices.Index(operators, words[1]), html.EscapeString(words[2]))
			}
		}
		xml += "</Group>"
	}
	return xml
}

func withAdapter(endpoint, adapter string) string {
	return strings.Replace(endpoint, `Name="FILE"`, `Name="`+adapter+`"`, 1)
}

func transforms(names ...string) string {
	return `<Transforms><Transform FullName="` + strings.Join(names, `"/><Transform FullName="`) + `"/></Transforms>`
}

// pipelineData returns per-endpoint settings for components written as "NAME KEY=VALUE ...".
func pipelineData(element string, components ...string) string {
	xml := ""
	for _, c := range components {
		words := strings.Fields(c)
		xml += `<Component Name="` + words[0] + `"><Properties>`
		for _, setting := range words[1:] {
			key, value, _ := strings.Cut(setting, "=")
			xml += fmt.Sprintf(`<%s vt="11">%s</%[1]s>`, key, value)
		}
		xml += "</Properties></Component>"
	}
	return "<" + element + ">" + html.EscapeString("<Root><Stages><Stage><Components>"+xml+"</Components></Stage></Stages></Root>") + "</" + element + ">"
}

// exportOf sorts ports, groups and orchestrations into an export.
func exportOf(parts ...string) File {
	of := func(element string) string {
		return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(p string) bool { return !strings.HasPrefix(p, "<"+element+" ") }), "\n")
	}
	return File{"b.xml", fmt.Appendf(nil, `<BindingInfo><ModuleRefCollection><ModuleRef><Services>%s</Services></ModuleRef></ModuleRefCollection>
<SendPortCollection>%s</SendPortCollection><DistributionListCollection>%s</DistributionListCollection><ReceivePortCollection>%s</ReceivePortCollection></BindingInfo>`,
		of("Service"), of("SendPort"), of("DistributionList"), of("ReceivePort"))}
}

func mapFrom(namespace, root string) *fstest.MapFile {
	return &fstest.MapFile{Data: fmt.Appendf(nil, `<?xml version="1.0" encoding="UTF-16"?>
<xsl:stylesheet xmlns:xsl="http://www.w3.org/1999/XSL/Transform" xmlns:s0="%s" version="1.0">
<xsl:template match="/"><xsl:apply-templates select="/s0:%s"/></xsl:template><xsl:template match="/s0:%[2]s"><Out/></xsl:template></xsl:stylesheet>`, namespace, root)}
}

// flow is an import that is known to be valid.
type flow struct {
	t *testing.T
	*Result
	*config.Deployment
}

func importFlow(t *testing.T, files fstest.MapFS, parts ...string) flow {
	t.Helper()
	r, d := imported(t, Options{Files: files, PlainXML: true, Broker: "nats://127.0.0.1:4222"}, exportOf(parts...))
	return flow{t, r, d}
}

func fileSource(files fs.FS) config.FileSource {
	return func(_, path string) ([]byte, error) { return fs.ReadFile(files, path) }
}

// lacks checks what an endpoint lacks. An empty text means that it must be complete.
func (f flow) lacks(of, text string) {
	f.t.Helper()
	i := slices.IndexFunc(f.Endpoints, func(e Endpoint) bool { return strings.HasSuffix(e.Of, " "+of) })
	if i < 0 {
		f.t.Fatalf("no endpoint %s in %v", of, f.Endpoints)
	}
	got := strings.Join(f.Endpoints[i].Lacks, "\n")
	if !strings.Contains(got, text) || text == "" && got != "" {
		f.t.Errorf("%s lacks %q, want %q", of, got, text)
	}
	if l, ok := f.ReceiveLocations[of]; ok && l.Enabled != (text == "") {
		f.t.Errorf("%s: enabled is %v, but it lacks %q", of, l.Enabled, got)
	}
}

// steps checks an endpoint's steps, which are written as "STEP[(FORMAT)] ...", except the one for empty files.
func (f flow) steps(name, want string) []config.Step {
	f.t.Helper()
	steps := slices.Concat(f.ReceiveLocations[name].Steps, f.SendPorts[name].Steps)
	steps = slices.DeleteFunc(steps, func(s config.Step) bool { return s.With["reason"] == emptyFileReason })
	var got []string
	for _, s := range steps {
		switch {
		case s.With["format"] != nil:
			got = append(got, fmt.Sprintf("%s(%v)", s.Step, s.With["format"]))
		case strings.Contains(fmt.Sprint(s.With), "guard"):
			got = append(got, "guard")
		case strings.Contains(fmt.Sprint(s.With), "supply"):
			got = append(got, "supply")
		default:
			got = append(got, s.Step)
		}
	}
	if strings.Join(got, " ") != want {
		f.t.Fatalf("steps of %s: got %v, want %s", name, got, want)
	}
	return steps
}

// routes checks the ports for a message with the given properties, written as KEY=VALUE.
func (f flow) routes(location, want string, properties ...string) {
	f.t.Helper()
	var rules []route.Rule
	for _, r := range f.Routes {
		rules = append(rules, route.Rule{When: r.When, To: r.To})
	}
	table, err := route.Compile(rules)
	if err != nil {
		f.t.Fatal(err)
	}
	m := route.Message{Location: location, Adapter: f.ReceiveLocations[location].Adapter, Context: map[string]string{}}
	for _, p := range properties {
		key, value, _ := strings.Cut(p, "=")
		m.Context[key] = value
	}
	if got, err := table.Route(m); err != nil || strings.Join(got, " ") != want {
		f.t.Errorf("%s %v goes to %v (%v), want %q", location, properties, got, err, want)
	}
}
