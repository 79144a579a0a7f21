package config

import (
	"cmp"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// PathProperty is an endpoint property whose value looks like an absolute path. Only the adapter
// knows whether that path is on the node or on a server.
type PathProperty struct {
	Adapter string
	Receive bool
	Name    string
	// Windows is set for a value such as C:\in, and unset for one such as /in.
	Windows bool
}

// PathProperties returns the distinct path properties of each host's endpoints.
func (d *Deployment) PathProperties() map[string][]PathProperty {
	byHost := map[string][]PathProperty{}
	add := func(host, adapter string, receive bool, endpoint map[string]any) {
		for _, name := range sortedKeys(endpoint) {
			text, _ := endpoint[name].(string)
			system := localpath.SystemOf(text)
			p := PathProperty{Adapter: adapter, Receive: receive, Name: name, Windows: system == localpath.Windows}
			if system != "" && !slices.Contains(byHost[host], p) {
				byHost[host] = append(byHost[host], p)
			}
		}
	}
	for _, name := range sortedKeys(d.ReceiveLocations) {
		l := d.ReceiveLocations[name]
		add(l.Host, l.Adapter, true, l.Endpoint)
	}
	for _, name := range sortedKeys(d.SendPorts) {
		p := d.SendPorts[name]
		add(p.Host, p.Adapter, false, p.Endpoint)
	}
	return byHost
}

// localPath is a path on the node, in a property that its adapter marks as such.
type localPath struct {
	at     keyPath
	host   string
	system localpath.System
}

// collectLocalPaths records an endpoint's local paths for checkSystems.
func (e *endpointCheck) collectLocalPaths(section, name string, s *schema, values map[string]any) {
	for _, key := range sortedKeys(values) {
		text, ok := values[key].(string)
		if !ok || subschema(s.raw, key)[protocol.LocalPathKeyword] != true {
			continue
		}
		at := keyPath{section, name, "endpoint", key}
		// //server/share is also a valid Unix path. It is stored in a form that keeps its meaning
		// when a node of another system joins.
		if unc, ok := localpath.AsUNC(text); ok && e.hasMember(localpath.Windows, nil) {
			if e.hasMember(localpath.Unix, nil) {
				e.errorf(at, "write "+unc+" for a share, or "+text[1:]+" for a Unix path", "is ambiguous in a cluster of Windows and Unix nodes")
				continue
			}
			text, values[key] = unc, unc
			if t := e.root.descend(at); t != nil {
				t.value = unc
			}
		}
		if system := localpath.SystemOf(text); system != "" {
			e.localPaths = append(e.localPaths, localPath{at, e.text(section, name, "host"), system})
		}
	}
}

// hasMember reports whether a member runs the system. If among is not empty, only those nodes count.
func (c *deploymentCheck) hasMember(system localpath.System, among []string) bool {
	for node, goos := range c.facts.MemberOS {
		if localpath.ForOS(goos) == system && (len(among) == 0 || slices.Contains(among, node)) {
			return true
		}
	}
	return false
}

// checkSystems rejects hosts that no member can run because of their paths.
func (c *deploymentCheck) checkSystems() {
	first := map[string]localPath{} // by group, or by host if it is not clustered
	for _, p := range c.localPaths {
		unit := "host " + p.host
		if group := c.text("hosts", p.host, "group"); c.flag("hosts", p.host, "clustered", false) {
			unit = "group " + cmp.Or(group, p.host)
		}
		other, seen := first[unit]
		if !seen {
			first[unit] = p
			c.checkOwnerSystem(p)
		} else if other.system != p.system {
			c.errorf(p.at, "move one of the endpoints to a host in another group",
				"is a %s path, but %s is a %s path, so no node can run %s", p.system, c.formatPosition(other.at), other.system, unit)
		} else if other.host != p.host {
			c.checkOwnerSystem(p)
		}
	}
}

// checkOwnerSystem rejects a path that fits none of its host's possible owners. A node that has not
// joined yet may run any system.
func (c *deploymentCheck) checkOwnerSystem(p localPath) {
	owners := c.list("hosts", p.host, "possible_owners")
	unknown := slices.ContainsFunc(owners, func(node string) bool { _, ok := c.facts.MemberOS[node]; return !ok })
	if len(c.facts.MemberOS) == 0 || unknown || c.hasMember(p.system, owners) {
		return
	}
	remedy := "change the path, or add a " + string(p.system) + " member to the cluster"
	if c.hasMember(p.system, nil) {
		remedy = "change the path, or add a " + string(p.system) + " member to possible_owners"
	}
	c.errorf(p.at, remedy, "is a %s path, but no member that may run host %s runs %s", p.system, p.host, p.system)
}
