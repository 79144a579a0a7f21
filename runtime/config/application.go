package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
)

// ApplicationName returns the name of the deployment's application.
func (d *Deployment) ApplicationName() string { return cmp.Or(d.Application, appname.Default) }

// ApplicationIn returns the application that a deployment file names, without validating the file.
func ApplicationIn(name string, source []byte) string {
	d := &document{file: name}
	if d.parse(source); d.root == nil {
		return appname.Default
	}
	t := d.root.fields["application"]
	if t == nil || t.value == nil {
		return appname.Default
	}
	if text, ok := t.value.(string); ok {
		return text
	}
	return cmp.Or(t.written, fmt.Sprint(t.value))
}

// application rejects an empty name too: a script with an unset variable would otherwise replace
// the default application.
func (c *deploymentCheck) application() {
	at := keyPath{"application"}
	value, set := c.value["application"]
	if name, _ := value.(string); set && !validName.MatchString(name) && !c.isSuspect(at) {
		c.errorf(at, nameRemedy(name), "%s is not a valid name", quoted(name))
	}
}

// Application returns the application of a route in a qualified deployment.
func (r Route) Application() string {
	if len(r.To) == 0 {
		return appname.Default
	}
	return appname.Of(r.To[0])
}

// StepFilePath returns the path of a step's file as the application lists it.
func StepFilePath(qualified string) string { return qualified[strings.IndexByte(qualified, ':')+1:] }

// Qualified returns a parsed deployment with the names that the cluster uses, such as
// billing.orders. The paths of files become billing:maps/order.xsl. The result shares values with d.
func (d *Deployment) Qualified() *Deployment {
	if d.Application == "" {
		return d
	}
	q, out := qualifier(d.Application), *d
	out.Hosts = mapEntries(d.Hosts, q.name, q.host)
	out.ReceiveLocations = mapEntries(d.ReceiveLocations, q.name, q.location)
	out.SendPorts = mapEntries(d.SendPorts, q.name, q.port)
	out.Counters = mapEntries(d.Counters, q.name, func(c Counter) Counter { return c })
	out.Routes = mapItems(d.Routes, func(r Route) Route { r.To = mapItems(r.To, q.name); return r })
	out.Files = mapEntries(d.Files, q.file, func(data []byte) []byte { return data })
	return &out
}

// qualifier prefixes names with an application.
type qualifier string

func (q qualifier) name(name string) string { return appname.Qualify(string(q), name) }
func (q qualifier) file(path string) string { return string(q) + ":" + path } // paths cannot contain a colon

func (q qualifier) host(h Host) Host {
	h.Group = q.name(h.Group)
	h.AntiAffinity = mapItems(h.AntiAffinity, func(a Affinity) Affinity { a.Group = q.name(a.Group); return a })
	return h
}

func (q qualifier) location(l ReceiveLocation) ReceiveLocation {
	for _, name := range []*string{&l.NamePattern, &l.Host, &l.Claims, &l.FailedTo, &l.ReplyFrom} {
		*name = q.name(*name)
	}
	if application, name, ok := strings.Cut(l.Was, "."); ok {
		l.Was = appname.Qualify(application, name)
	} else {
		l.Was = q.name(l.Was)
	}
	l.Endpoint = q.batchStore(l.Adapter, l.Endpoint)
	l.To, l.Steps = mapItems(l.To, q.name), mapItems(l.Steps, q.step)
	return l
}

func (q qualifier) port(p SendPort) SendPort {
	for _, name := range []*string{&p.NamePattern, &p.Host, &p.Backup, &p.ClaimCheck.Port, &p.FailedTo, &p.Batch.Store} {
		*name = q.name(*name)
	}
	p.Counters = mapItems(p.Counters, q.name)
	p.Endpoint = q.batchStore(p.Adapter, p.Endpoint)
	p.ResponseTo, p.Steps = mapItems(p.ResponseTo, q.name), mapItems(p.Steps, q.step)
	p.ResponseSteps = mapItems(p.ResponseSteps, q.step)
	p.ResponseRoutes = mapItems(p.ResponseRoutes, func(r Route) Route {
		r.To = mapItems(r.To, q.name)
		return r
	})
	return p
}

func (q qualifier) step(s Step) Step {
	s.Files = mapItems(s.Files, q.file)
	return s
}

func mapItems[T any](items []T, change func(T) T) []T {
	out := slices.Clone(items)
	for i := range out {
		out[i] = change(out[i])
	}
	return out
}

func mapEntries[V any](entries map[string]V, key func(string) string, value func(V) V) map[string]V {
	out := make(map[string]V, len(entries))
	for k, v := range entries {
		out[key(k)] = value(v)
	}
	return out
}

// Union combines qualified deployments. Its pins allow any binary that one of the applications pins,
// so take a group's pins from its own application.
func Union(all []*Deployment) *Deployment {
	u := &Deployment{
		Hosts:            unionOf(all, func(d *Deployment) map[string]Host { return d.Hosts }),
		ReceiveLocations: unionOf(all, func(d *Deployment) map[string]ReceiveLocation { return d.ReceiveLocations }),
		SendPorts:        unionOf(all, func(d *Deployment) map[string]SendPort { return d.SendPorts }),
		Counters:         unionOf(all, func(d *Deployment) map[string]Counter { return d.Counters }),
		StepAdapters:     unionOf(all, func(d *Deployment) map[string]string { return d.StepAdapters }),
		Files:            unionOf(all, func(d *Deployment) map[string][]byte { return d.Files }),
		Adapters:         map[string]AdapterPin{},
	}
	for _, d := range all {
		u.Routes = append(u.Routes, d.Routes...)
		for name, pin := range d.Adapters {
			sums := u.Adapters[name].SHA256
			for _, sum := range pin.SHA256 { // their order chooses the binary
				if !slices.Contains(sums, sum) {
					sums = append(sums, sum)
				}
			}
			u.Adapters[name] = AdapterPin{SHA256: sums}
		}
	}
	return u
}

func unionOf[V any](all []*Deployment, section func(*Deployment) map[string]V) map[string]V {
	size := 0
	for _, d := range all {
		size += len(section(d))
	}
	union := make(map[string]V, size)
	for _, d := range all {
		maps.Copy(union, section(d))
	}
	return union
}
