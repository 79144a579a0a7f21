package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/control/counter"
	"github.com/fairlead-io/fairlead/sdk"
)

// locationSteps checks how a location's steps fit the rest of the deployment.
func (c *deploymentCheck) locationSteps(name string) {
	p, steps := keyPath{"receive_locations", name}, c.stepsOf("receive_locations", name)
	if len(steps) == 0 {
		if c.text("receive_locations", name, "on_bad_part") != "" && !c.isSuspect(p.with("on_bad_part")) && !c.isSuspect(p.with("steps")) {
			c.warnf(p.with("on_bad_part"), "remove it, or add a step that splits items", "has no effect: the location has no steps")
		}
		return
	}
	if c.holdsClaims(name) {
		c.errorf(p.with("steps"), "move them to the location that sets claims: "+name, "would never run: this location only supplies claim content")
		return
	}
	c.orderKeyBeforeSteps(name, steps)
	if i := slices.IndexFunc(steps, func(s writtenStep) bool { return c.stepFacts(s.name).Splits }); i >= 0 {
		for _, port := range c.partPorts(name) {
			c.partNames(steps[i], port)
		}
	}
}

// portSteps rejects steps and failed_to on the port that stores the content for a port's claim check.
func (c *deploymentCheck) portSteps(name string) {
	content := c.contentPort(name)
	if content == "" {
		return
	}
	check := c.formatPosition(keyPath{"send_ports", name, "claim_check"})
	if len(c.stepsOf("send_ports", content)) > 0 {
		c.errorf(keyPath{"send_ports", content, "steps"}, "move them to send port "+name, "cannot be used on the port that stores the content for %s, because the content would no longer match its claim", check)
	}
	if c.text("send_ports", content, "failed_to") != "" {
		c.errorf(keyPath{"send_ports", content, "failed_to"}, "set it on send port "+name+" instead", "cannot be used on the port that stores the content for %s, because the claim would refer to a missing file", check)
	}
}

// propertyLiteral matches a quoted property name in an expression.
var propertyLiteral = regexp.MustCompile(`["']([a-z][a-z0-9-]*\.[^"']+)["']`)

// orderKeyBeforeSteps warns of an ordering key that uses a property from the location's steps.
func (c *deploymentCheck) orderKeyBeforeSteps(location string, steps []writtenStep) {
	set := slices.Clone(itemcontext.StepProperties)
	for _, s := range steps {
		set = append(set, c.stepFacts(s.name).Context...)
	}
	listed := c.declaredBy(c.text("receive_locations", location, "adapter")).Context
	for _, found := range propertyLiteral.FindAllStringSubmatch(c.text("receive_locations", location, "order_by"), -1) {
		if declares(set, found[1]) && !declares(listed, found[1]) {
			c.warnf(keyPath{"receive_locations", location, "order_by"}, "use a property that the adapter lists, such as the directory or file name",
				"cannot see %s: items are ordered before they are read, and steps run later", found[1])
			return
		}
	}
}

// declares reports whether a list of context properties includes a name. A listed name that ends in
// a dot is a prefix.
func declares(context []string, name string) bool {
	return slices.ContainsFunc(context, func(k string) bool { return k == name || strings.HasSuffix(k, ".") && strings.HasPrefix(name, k) })
}

// partPorts returns the ports that can get several parts of one of the location's items.
func (c *deploymentCheck) partPorts(location string) []string {
	ports := slices.Clone(c.reach(location))
	if c.text("receive_locations", location, "on_bad_part") == FailPart {
		ports = append(ports, c.text("receive_locations", location, "failed_to"))
	}
	var all []string
	for seen := map[string]bool{"": true}; len(ports) > 0; ports = ports[1:] {
		if port := ports[0]; !seen[port] {
			seen[port], all = true, append(all, port)
			ports = append(ports, c.fallbacks(port)...)
		}
	}
	return all
}

// partNames reports a port that would write all parts of an item to the same file. It is an error
// only if that is certain, because conditions may keep the parts from the port.
func (c *deploymentCheck) partNames(split writtenStep, port string) {
	at := keyPath{"send_ports", port, "endpoint", "name"}
	name, policy, same := c.sameNameForParts(port)
	if !same || c.isSuspect(at) {
		return
	}
	severity, effect := Warning, "each part would overwrite the previous one"
	if split.values["when"] == nil && slices.Contains(c.list(split.at[0], split.at[1], "to"), port) {
		severity = Error
		c.suspect(at)
	}
	if policy == "fail" {
		effect = "only one of them could be delivered"
	}
	c.add(severity, at, false, fmt.Sprintf("%s is the same for all parts from %s: %s", quoted(name), c.formatPosition(split.at), effect),
		"use {{filename}}, which is different for each part, or add {{fairlead.part}}")
}

// sameNameForParts reports whether a port writes files whose names depend only on the item that a
// part came from, and cannot keep two files of one name. It also returns the name and if_exists.
func (c *deploymentCheck) sameNameForParts(port string) (name, policy string, same bool) {
	values, ok := c.section("send_ports", port)["endpoint"].(map[string]any)
	s := c.schemas[c.text("send_ports", port, "adapter")+" send"]
	if !ok || s == nil || valueOr(s, values, "latest_only") == true {
		return "", "", false
	}
	name, _ = valueOr(s, values, "name").(string)
	directory, _ := valueOr(s, values, "directory").(string)
	policy, _ = valueOr(s, values, "if_exists").(string)
	refs, _ := references(directory + "/" + name)
	t, err := sdk.ParseTemplate(directory + "/" + name)
	// A name that is the same for all messages has its own finding.
	if err != nil || len(refs) > 0 || policy != "replace" && policy != "fail" || !variesPerMessage(t.String()) {
		return "", "", false
	}
	return name, policy, !slices.ContainsFunc(t.Properties(), c.variesPerPart)
}

// variesPerPart reports whether a placeholder can differ between the parts of one item.
func (c *deploymentCheck) variesPerPart(property string) bool {
	own := []string{"filename", "fairlead.id", "custom.", counter.PropertyPrefix, itemcontext.Filename, itemcontext.Part, itemcontext.Position, itemcontext.ErrorPosition}
	return declares(own, property) || declares(c.stepContext(), property)
}

// stepContext returns the context properties that the installed steps set.
func (c *deploymentCheck) stepContext() (all []string) {
	for name := range c.installedSteps() {
		all = append(all, c.stepFacts(name).Context...)
	}
	return all
}

// fallbacks returns the ports that can get a message when a port fails to send it.
func (c *deploymentCheck) fallbacks(port string) []string {
	all := []string{c.text("send_ports", port, "backup"), c.text("send_ports", port, "failed_to")}
	return slices.DeleteFunc(all, func(name string) bool { return name == "" })
}

// failedTo checks the failed_to of a location or port.
func (c *deploymentCheck) failedTo(section, name string) {
	p, port := keyPath{section, name, "failed_to"}, c.text(section, name, "failed_to")
	switch {
	case port == "" || c.isSuspect(p) || c.isSuspect(keyPath{"send_ports"}) || !c.portExists(p, port):
	case section == "send_ports":
		if path := c.fallbackPath(port, name, map[string]bool{}); path != nil {
			c.errorf(p, "remove one of them", "failed_to and backup ports form a cycle: %s", arrows(append([]string{name}, path...)))
		}
	case c.holdsClaims(name):
		c.errorf(p, "set it on the location that sets claims: "+name, "has no effect: this location only supplies claim content")
	case slices.Contains(c.list(section, name, "to"), port):
		c.warnf(p, "use a separate port for failed messages", "send port %s also gets the location's valid messages, so its consumer would get unprocessed content", quoted(port))
	}
}

// fallbackPath returns a path of backup and failed_to ports from one port to another, or nil.
func (c *deploymentCheck) fallbackPath(from, to string, seen map[string]bool) []string {
	if from == to {
		return []string{to}
	}
	if seen[from] {
		return nil
	}
	seen[from] = true
	for _, next := range c.fallbacks(from) {
		if path := c.fallbackPath(next, to, seen); path != nil {
			return append([]string{from}, path...)
		}
	}
	return nil
}
