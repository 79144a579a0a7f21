package config

import (
	"slices"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/overlap"
)

// minPollInterval prevents busy polling.
const minPollInterval = 100 * time.Millisecond

// deploymentCheck checks rules that involve several parts of a deployment. It works on the
// file's plain values, so that one mistake does not hide the others: the schema has already
// reported values of a wrong type, and they count as missing here.
type deploymentCheck struct {
	*document
	facts  Facts
	schema *schema
	// sorted caches the names in each section, and groups the names of the clustered groups.
	sorted map[string][]string
	groups []string
	// listed caches the routes, reached the ports that each location can send to, and common the
	// ports that every routed location can send to.
	listed  []writtenRoute
	reached map[string][]string
	common  []string
	// claimFiles has the locations that read the files of claims for other locations; nil until the
	// first use.
	claimFiles map[string]bool
	// rulesOf caches the results of reads.
	rulesOf map[string]overlap.Rules
	// localPaths has the paths on the node that the endpoint checks have found.
	localPaths []localPath
	// schemas caches the compiled schemas of endpoints, by adapter and direction, and of steps. A nil
	// schema is not usable.
	schemas map[string]*schema
	// providers caches the result of installedSteps.
	providers map[string][]providedStep
	// files has the files that steps list, except those that could not be read.
	files map[string][]byte
	// batchPorts are the ports that have a batch section.
	batchPorts []string
}

// shape checks keys, types and ranges.
func (c *deploymentCheck) shape() error {
	for _, section := range sortedKeys(c.value) {
		for _, name := range c.names(section) {
			for key, v := range c.section(section, name) {
				c.refuseMisplacedReferences(keyPath{section, name, key}, v)
			}
		}
	}
	_, err := c.check(c.schema, nil, c.value)
	return err
}

// names returns the sorted names in a top-level section. The caller must not modify them.
func (c *deploymentCheck) names(section string) []string {
	names, ok := c.sorted[section]
	if !ok {
		m, _ := c.value[section].(map[string]any)
		names = sortedKeys(m)
		if c.sorted == nil {
			c.sorted = map[string][]string{}
		}
		c.sorted[section] = names
	}
	return names
}

// has reports whether a top-level section has the name.
func (c *deploymentCheck) has(section, name string) bool {
	_, ok := slices.BinarySearch(c.names(section), name)
	return ok
}

// section returns the named entry of a top-level section, or nil if it is not a mapping.
func (c *deploymentCheck) section(section, name string) map[string]any {
	m, _ := c.value[section].(map[string]any)
	v, _ := m[name].(map[string]any)
	return v
}

func (c *deploymentCheck) text(section, name, key string) string {
	s, _ := c.section(section, name)[key].(string)
	return s
}

func (c *deploymentCheck) flag(section, name, key string, otherwise bool) bool {
	if b, ok := c.section(section, name)[key].(bool); ok {
		return b
	}
	return otherwise
}

func (c *deploymentCheck) list(section, name, key string) []string {
	items, _ := c.section(section, name)[key].([]any)
	out := make([]string, len(items))
	for i, item := range items {
		out[i], _ = item.(string)
	}
	return out
}

func (c *deploymentCheck) rules() {
	c.application()
	c.notify()
	for _, section := range []string{"hosts", "receive_locations", "send_ports", "counters", "adapters"} {
		for _, name := range c.names(section) {
			if !validName.MatchString(name) {
				c.keyErrorf(keyPath{section, name}, nameRemedy(name), "%s is not a valid name", quoted(name))
			}
		}
	}
	for _, name := range c.names("hosts") {
		c.host(name)
		c.policy(name)
	}
	c.ownable()
	c.addresses()
	c.checkSystems()
	c.contradictions()
	c.pins()
	for _, name := range c.names("receive_locations") {
		c.knownHost("receive_locations", name)
		c.location(name)
	}
	for _, name := range c.names("send_ports") {
		c.knownHost("send_ports", name)
		c.port(name)
	}
	c.batches()
	c.routing()
	c.overlaps(c.sameSources())
	c.listeners()
	c.sharedClaims()
	// A misspelled name would make its target look unused.
	if !c.failed() {
		c.unused()
		c.unusedRoutes()
	}
}

func (c *deploymentCheck) host(name string) {
	p := keyPath{"hosts", name}
	clustered := c.flag("hosts", name, "clustered", false)
	group := c.text("hosts", name, "group")
	if group != "" && !validName.MatchString(group) && !c.isSuspect(p.with("group")) {
		c.errorf(p.with("group"), nameRemedy(group), "%s is not a valid name", quoted(group))
	}
	possible := c.list("hosts", name, "possible_owners")
	preferred := c.list("hosts", name, "preferred_owners")
	c.owners(p.with("possible_owners"), possible)
	c.owners(p.with("preferred_owners"), preferred)
	for i, n := range preferred {
		if n != "" && len(possible) > 0 && !slices.Contains(possible, n) && !c.isSuspect(p.with("preferred_owners", strconv.Itoa(i))) {
			c.errorf(p.with("preferred_owners", strconv.Itoa(i)), "add it there, or remove it here",
				"preferred owner %s is not in possible_owners, so it can never own the host", n)
		}
	}
	if clustered || c.isSuspect(p.with("clustered")) {
		return
	}
	for _, key := range []string{"group", "preferred_owners", "failback", "failover", "anti_affinity", "standby", "drill"} {
		if _, ok := c.section("hosts", name)[key]; ok && !c.isSuspect(p.with(key)) {
			c.warnf(p.with(key), "remove it, or set clustered: true", "has no effect: host %s is not clustered", name)
		}
	}
}

func (c *deploymentCheck) owners(p keyPath, nodes []string) {
	seen := make(map[string]bool, len(nodes))
	for i, n := range nodes {
		at := p.with(strconv.Itoa(i))
		twice := seen[n]
		seen[n] = true
		switch {
		case n == "" || c.isSuspect(at):
			continue
		case twice:
			c.errorf(at, "remove one of them", "node %s is listed twice", quoted(n))
		case !validName.MatchString(n):
			c.errorf(at, nameRemedy(n), "%s is not a valid node name", quoted(n))
		case c.facts.Nodes != nil && !slices.Contains(c.facts.Nodes, n):
			c.errorf(at, "known nodes: "+list(c.facts.Nodes), "there is no node %s", quoted(n))
		default:
			continue
		}
		c.suspect(at)
	}
}

// ownable rejects groups that no node may own.
func (c *deploymentCheck) ownable() {
	type member struct {
		host   string
		owners []string
	}
	groups := map[string]member{}
	for _, name := range c.names("hosts") {
		owners := c.list("hosts", name, "possible_owners")
		if !c.flag("hosts", name, "clustered", false) || len(owners) == 0 {
			continue
		}
		group := c.text("hosts", name, "group")
		if group == "" {
			group = name
		}
		first, ok := groups[group]
		common, some := commonOwners(first.owners, owners)
		if ok && !some {
			c.errorf(keyPath{"hosts", name, "possible_owners"}, "name a node that both allow, or separate the groups",
				"no node may own all hosts of group %s: this list has no node in common with %s", group, c.formatPosition(keyPath{"hosts", first.host, "possible_owners"}))
			continue
		}
		if !ok {
			first.host = name
		}
		groups[group] = member{first.host, common}
	}
}

func (c *deploymentCheck) knownHost(section, name string) {
	host := c.text(section, name, "host")
	if host == "" || c.isSuspect(keyPath{section, name, "host"}) || c.isSuspect(keyPath{"hosts"}) {
		return
	}
	if !c.has("hosts", host) {
		c.errorf(keyPath{section, name, "host"}, c.suggestion(host, c.names("hosts"), "hosts", "add it under hosts"), "there is no host %s", quoted(host))
	}
}

func (c *deploymentCheck) location(name string) {
	p := keyPath{"receive_locations", name}
	c.portNames(p.with("to"), c.list("receive_locations", name, "to"))
	c.order(name)
	c.times(p.with("schedule"))
	c.expectations(p)
	c.claims(p.with("claims"), name)
	c.locationSteps(name)
	c.registryAtLocation(name)
	c.failedTo("receive_locations", name)
	c.replyFrom(name)
	if every, ok := c.lookup(p.with("schedule", "every")).(string); ok {
		if d, err := time.ParseDuration(every); err == nil && d < minPollInterval && !c.isSuspect(p.with("schedule", "every")) {
			c.errorf(p.with("schedule", "every"), "use at least 100ms; 30s suits most sources", "poll interval %s is too short", quoted(every))
		}
	}
	if !c.isBatchLocation(name) { // its port has the finding
		c.sharedLocation(name)
	}
}

// unused warns of hosts, ports and routes that have no effect.
func (c *deploymentCheck) unused() {
	hosts, ports := map[string]bool{}, map[string]bool{}
	for _, name := range c.names("receive_locations") {
		hosts[c.text("receive_locations", name, "host")] = true
		ports[c.text("receive_locations", name, "failed_to")] = true
		for _, port := range c.reach(name) {
			ports[port] = true
		}
	}
	for _, r := range c.routes() { // including routes that no location can match
		for _, port := range r.to {
			ports[port] = true
		}
	}
	for _, name := range c.names("send_ports") {
		ports[c.text("send_ports", name, "backup")] = true
		ports[c.text("send_ports", name, "failed_to")] = true
		ports[c.contentPort(name)] = true
		for _, port := range c.responsePorts(name) {
			ports[port] = true
		}
	}
	for _, name := range c.names("send_ports") {
		hosts[c.text("send_ports", name, "host")] = true
		if !ports[name] {
			c.add(Warning, keyPath{"send_ports", name}, true, "nothing is sent to this port", "add it to a location's to list or to a route, or remove it")
		}
	}
	for _, name := range c.names("hosts") {
		if !hosts[name] {
			c.add(Warning, keyPath{"hosts", name}, true, "nothing runs in this host", "assign a location or port to it, or remove it")
		}
	}
}
