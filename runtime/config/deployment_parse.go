package config

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/knadh/koanf/providers/confmap"
	"github.com/knadh/koanf/v2"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
)

// Facts describes the node and the cluster for which a deployment is checked.
type Facts struct {
	// Adapters by name. If it is nil, adapter names and properties are not checked, and a
	// warning is added.
	Adapters map[string]AdapterFacts
	// Load, if not nil, replaces Adapters. It loads the installed adapters that wanted selects by name
	// and path, and returns all that are loaded so far. Validation asks for an adapter that the file
	// does not use only if it may provide a step, or to explain an unknown adapter or placeholder.
	Load func(wanted func(name, path string) bool) (map[string]AdapterFacts, error)
	// Remedies explain how to get something that Adapters lacks, by "adapter NAME" or "step NAME".
	Remedies map[string]string
	// Failures has the errors of the adapters that are installed but do not start, by name.
	Failures map[string]error
	// Partial means that Adapters may be incomplete, so an unknown adapter or step is not an error.
	Partial bool
	// Nodes are the names of the cluster's nodes. nil: owners are not checked.
	Nodes []string
	// NodeAddresses maps the nodes' own IP addresses to their names. Floating addresses must differ.
	NodeAddresses map[netip.Addr]string
	// AddressRefusals maps each node that can run hosts to the reason why it cannot have floating
	// addresses, or to "". nil: not checked.
	AddressRefusals map[string]string
	// MemberOS maps the nodes that can run hosts to their operating systems, as in runtime.GOOS.
	// nil: paths are not checked against them.
	MemberOS map[string]string
	// Secrets are the names of the cluster's secrets. nil: unknown.
	Secrets []string
	// NoNotifications means that the notify section will not be used, so its secrets need not exist.
	NoNotifications bool
	// RefuseUnusedRoutes makes a route that can never apply an error instead of a warning. Set it for
	// files that a user has just written, and not for stored ones; see also [Merged.BypassesRoutes].
	RefuseUnusedRoutes bool
	// Files provides the files that steps list. nil: they are not read, and Deployment.Files is empty.
	Files FileSource
}

// AdapterFacts describes one adapter.
type AdapterFacts struct {
	Version string
	// ReceiveSchema and SendSchema are the JSON Schemas of the endpoints'
	// properties; nil if the adapter cannot receive, or cannot send.
	ReceiveSchema, SendSchema []byte
	// Exclusive means that two handlers on the same source would receive items twice.
	Exclusive bool
	// Probes means that the adapter can check whether a message has arrived.
	Probes bool
	// Source returns the identity of the source that a receive location with these properties
	// reads; may be nil.
	Source func(properties map[string]any) string
	// Check is the adapter's own check, for rules that a schema cannot express; may be nil.
	// It is called once for every endpoint that satisfies the schema, with the
	// references unresolved, and ctx ends after ten seconds at the latest. An error
	// means that the check could not be made.
	Check func(ctx context.Context, receive bool, properties []byte) ([]Problem, error)
	// UnnamedRecords returns why a receive location's items do not name their records, or "". It may be nil.
	UnnamedRecords func(ctx context.Context, properties []byte) (string, error)
	// Steps are the processing steps that the adapter's binary provides.
	Steps []StepFacts
	// CheckStep is like Check for a step's settings and files, with twice the time; may be nil.
	CheckStep func(ctx context.Context, step string, properties []byte, files map[string][]byte) ([]Problem, error)
}

// Problem is one finding of an adapter's own check.
type Problem struct {
	// Property is the property's name, empty for the endpoint as a whole.
	Property string
	// Problem describes the mistake and a correct value.
	Problem string
}

// LoadDeployment reads a deployment file and the files of its steps; see [ParseDeployment].
func LoadDeployment(path string, facts Facts) (*Deployment, error) {
	data, err := readFile(path)
	if err != nil {
		return nil, err
	}
	if facts.Files == nil {
		facts.Files = FilesBeside(path)
	}
	return ParseDeployment(path, data, facts)
}

// ParseDeployment parses and validates a deployment file. The name's extension selects the
// format. If the file is invalid, the error is of type [Findings].
func ParseDeployment(name string, data []byte, facts Facts) (*Deployment, error) {
	s, err := deploymentSchema()
	if err != nil {
		return nil, err
	}
	c := readDeployment(name, data, facts, s)
	d := c.document
	if d.root == nil {
		return nil, d.findings.listed()
	}
	if err := c.loadUsedAdapters(); err != nil {
		return nil, err
	}
	c.removeRetiredProperties()
	if err := c.shape(); err != nil {
		return nil, err
	}
	c.checkBaseDirectory()
	c.readFiles()
	// Continue after errors, so that one run reports all findings.
	if err := c.endpoints(); err != nil {
		return nil, err
	}
	c.octals()
	c.rules()
	if d.failed() {
		return nil, d.findings.listed()
	}
	out, err := c.typed()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	out.Files, out.BaseDirectory = c.files, ""
	c.counters(out)
	c.unsetProperties(out)
	c.loops(out)
	size, err := out.stored(data)
	if err != nil {
		return nil, err
	}
	if size > MaxStored {
		with := "all defaults applied"
		if len(out.Files) > 0 {
			with += " and its steps' files compressed"
		}
		d.syntax(position{1, 1}, fmt.Sprintf("is %s with %s; the limit for a deployment is %s", megabytes(size), with, megabytes(MaxStored)),
			"remove unused entries, or split it into several applications")
	}
	if out.Warnings, err = d.result(); err != nil {
		return nil, err
	}
	return out, nil
}

// MaxStored is the maximum size of a deployment in the ledger, in bytes. It must fit into one
// RPC to a leader of any version, with room for other fields.
const MaxStored = 4<<20 - 64<<10

// stored returns the deployment's size in the ledger: the file, the parsed deployment with all
// defaults, and the names of groups and locations.
func (d *Deployment) stored(source []byte) (int, error) {
	encoded, err := d.EncodeForLedger()
	if err != nil {
		return 0, err
	}
	const each = 8 // maximum protobuf overhead per name
	size := len(source) + len(encoded)
	for _, g := range d.Groups() {
		size += len(g.Name) + each
	}
	for location, group := range d.LocationGroups() {
		size += len(location) + len(group) + each
	}
	return size, nil
}

func megabytes(n int) string { return fmt.Sprintf("%.1f MB", float64(n)/1e6) }

func readDeployment(name string, data []byte, facts Facts, s *schema) *deploymentCheck {
	d := readExpanded(name, data)
	var batchPorts []string
	if d.root != nil {
		d.normalize(d.root, nil)
		d.root.fill(s.raw)
		d.addDefaultHost()
		d.addEmptyEndpoints()
		d.addDefaultOrder()
		d.checkDefaultsLine()
		d.removeRetiredPortKeys()
		batchPorts = d.expandBatches()
		d.value = d.root.plain().(map[string]any)
	}
	return &deploymentCheck{document: d, facts: facts, schema: s, schemas: map[string]*schema{}, batchPorts: batchPorts}
}

// Reconsider validates a running deployment against the current rules and returns the errors.
// The deployment keeps running, because an older version with fewer rules may have accepted it.
// Endpoints of unknown adapters are not checked.
func Reconsider(name string, data []byte, facts Facts) (Findings, error) {
	s, err := deploymentSchema()
	if err != nil {
		return nil, err
	}
	c := readDeployment(name, data, facts, s)
	if c.root == nil {
		return nil, c.findings.listed()
	}
	if err := c.loadUsedAdapters(); err != nil {
		return nil, err
	}
	c.removeRetiredProperties()
	e := newEndpointCheck(c)
	for _, section := range []string{"receive_locations", "send_ports"} {
		for _, endpoint := range c.names(section) {
			values, ok := c.lookup(keyPath{section, endpoint, "endpoint"}).(map[string]any)
			adapter := c.text(section, endpoint, "adapter")
			if _, known := c.facts.Adapters[adapter]; !ok || !known {
				continue
			}
			if s := e.schemaOf(section, endpoint, adapter); s != nil {
				e.placeholders(section, endpoint, s, values)
			}
		}
	}
	c.sharedClaims()
	return slices.DeleteFunc(c.findings, func(f Finding) bool { return f.Severity != Error }).listed(), nil
}

// typed decodes the checked values and adds the defaults.
func (c *deploymentCheck) typed() (*Deployment, error) {
	k := koanf.New(".")
	// Endpoints are copied from the tree below, so that koanf does not merge their keys.
	for _, section := range []string{"receive_locations", "send_ports"} {
		for _, name := range c.names(section) {
			c.section(section, name)["endpoint"] = map[string]any{}
		}
	}
	c.expandShorthands()
	values := withDefaults(c.schema.raw, c.schema.raw, c.value)
	c.complete(values)
	if err := k.Load(confmap.Provider(values, ""), nil); err != nil {
		return nil, err
	}
	var d Deployment
	if err := decode(k, &d); err != nil {
		return nil, err
	}
	if d.Application == appname.Default {
		d.Application = ""
	}
	for name, h := range d.Hosts {
		if h.Group == "" {
			h.Group = name
		}
		if err := h.Failback.parse(); err != nil { // already validated
			return nil, fmt.Errorf("hosts.%s.failback: %w", name, err)
		}
		d.Hosts[name] = h
	}
	stepAdapters := map[string]string{}
	for name, l := range d.ReceiveLocations {
		c.completeSteps(keyPath{"receive_locations", name, "steps"}, l.Steps, stepAdapters)
		l.Endpoint = c.endpoint("receive_locations", name)
		d.ReceiveLocations[name] = l
	}
	for name, p := range d.SendPorts {
		c.completeSteps(keyPath{"send_ports", name, "steps"}, p.Steps, stepAdapters)
		c.completeSteps(keyPath{"send_ports", name, "response_steps"}, p.ResponseSteps, stepAdapters)
		p.Endpoint, p.Batch.Store = c.endpoint("send_ports", name), c.storeOf(name)
		d.SendPorts[name] = p
	}
	if len(stepAdapters) > 0 {
		d.StepAdapters = stepAdapters
	}
	d.resetInFlight(c.unsetInFlight())
	c.markRepetitions(&d)
	return &d, nil
}

// endpoint returns the properties as written in the file.
func (c *deploymentCheck) endpoint(section, name string) map[string]any {
	t := c.root.child(section).child(name).child("endpoint")
	properties, _ := t.plain().(map[string]any)
	return properties
}
