package config

import (
	"cmp"

	"github.com/fairlead-io/fairlead/sdk"
)

// ContentName is the default name of a claim's content file.
const ContentName = "{{fairlead.id}}"

// contentPort returns the port named by a send port's claim check.
func (c *deploymentCheck) contentPort(name string) string {
	check, _ := c.section("send_ports", name)["claim_check"].(map[string]any)
	port, _ := check["port"].(string)
	return port
}

// claimCheck rejects a claim check whose port does not exist or does not write one file per
// message.
func (c *deploymentCheck) claimCheck(p keyPath, name string) {
	port := c.contentPort(name)
	at := p.with("port")
	switch {
	case port == "" || c.isSuspect(at) || c.isSuspect(p):
		return // already reported by the schema check
	case !c.has("send_ports", port):
		c.errorf(at, c.suggestion(port, c.names("send_ports"), "send ports", "add it under send_ports"), "there is no send port %s", quoted(port))
		return
	case port == name || c.contentPort(port) != "":
		c.errorf(at, "use a different port that writes files and has no claim_check", "send port %s has a claim check of its own", quoted(port))
		return
	}
	adapter := c.text("send_ports", port, "adapter")
	endpoint := keyPath{"send_ports", port, "endpoint"}
	values, ok := c.lookup(endpoint).(map[string]any)
	if c.facts.Adapters == nil || !ok {
		return
	}
	s, err := compileSchema(c.facts.Adapters[adapter].SendSchema)
	if err != nil {
		return // reported at that port
	}
	if properties := object(s.raw, "properties"); properties["directory"] == nil || properties["name"] == nil {
		c.errorf(at, "use a port with an adapter such as sftp or file", "send port %s uses adapter %s, which does not write files", quoted(port), adapter)
		return
	}
	c.contentNames(s, values, endpoint)
}

// contentNames requires content file names that are unique and known at validation time.
func (c *deploymentCheck) contentNames(s *schema, values map[string]any, p keyPath) {
	for _, property := range []string{"directory", "name"} {
		text, _ := valueOr(s, values, property).(string)
		if refs, _ := references(text); len(refs) > 0 {
			c.errorf(p.with(property), "use a literal value", "cannot contain a reference, because claims must name the place where this port stores their content")
			return
		}
		t, err := sdk.ParseTemplate(text)
		if err == nil && property == "name" && !t.Unique() {
			c.errorf(p.with(property), "add {{fairlead.id}}", "is not unique per message, so one claim's content could overwrite another's")
		}
	}
	if valueOr(s, values, "if_exists") == "append" {
		c.errorf(p.with("if_exists"), "use replace, fail or rename", "cannot be append, because a claim check needs one file per message")
	}
}

// holdsClaims reports whether the location holds the content files for another location's claims.
func (c *deploymentCheck) holdsClaims(name string) bool {
	if c.claimFiles == nil {
		c.claimFiles = map[string]bool{}
		for _, other := range c.names("receive_locations") {
			c.claimFiles[c.text("receive_locations", other, "claims")] = true
		}
	}
	return c.claimFiles[name]
}

// claims checks that the location named by claims can read files and has no ports of its own.
func (c *deploymentCheck) claims(p keyPath, name string) {
	files := c.text("receive_locations", name, "claims")
	if files == "" || c.isSuspect(p) {
		return
	}
	at := keyPath{"receive_locations", files}
	group := func(location string) string {
		host := c.text("receive_locations", location, "host")
		return cmp.Or(c.text("hosts", host, "group"), host)
	}
	switch {
	case !c.has("receive_locations", files):
		c.errorf(p, c.suggestion(files, c.names("receive_locations"), "receive locations", "add it under receive_locations"), "there is no receive location %s", quoted(files))
	case files == name || c.text("receive_locations", files, "claims") != "":
		c.errorf(p, "use a different location that reads files and does not set claims", "receive location %s also sets claims", quoted(files))
	case group(files) != group(name):
		c.errorf(p, "give both the same host or group", "receive location %s is in a different group and may run on another node", quoted(files))
	case !c.flag("receive_locations", files, "enabled", true):
		c.errorf(p, "enable it", "receive location %s is disabled", quoted(files))
	case len(c.list("receive_locations", files, "to")) > 0:
		c.errorf(at.with("to"), "remove it", "has no effect: this location only supplies claim content for %s", c.formatPosition(p))
	case !c.readsFiles(c.text("receive_locations", files, "adapter")):
		c.errorf(p, "use a location with an adapter such as sftp or file", "receive location %s does not read files", quoted(files))
	}
}

// readsFiles reports whether an adapter reads files. It returns true if that is unknown.
func (c *deploymentCheck) readsFiles(adapter string) bool {
	if c.facts.Adapters == nil {
		return true
	}
	s, err := compileSchema(c.facts.Adapters[adapter].ReceiveSchema)
	return err != nil || object(s.raw, "properties")["directory"] != nil
}
