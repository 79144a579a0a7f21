package config

import (
	"encoding/json"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/settling"
)

// detachedResponses warns at p if a location lets go of an item while the port's response is on one disk.
func (c *deploymentCheck) detachedResponses(p keyPath, port string) {
	sendSchema := c.facts.Adapters[c.text("send_ports", port, "adapter")].SendSchema
	readOnly := matchesKeyword(sendSchema, settling.ReadOnlyKeyword, c.section("send_ports", port)["endpoint"])
	lookup := settling.IsLookup(readOnly, len(c.responseSteps(port)) > 0, c.text("send_ports", port, "in_doubt") == "suspend")
	fallsBackToPort := func(first string) bool { return c.fallbackPath(first, port, map[string]bool{}) != nil }

	for _, location := range c.names("receive_locations") {
		firstPorts := slices.Concat(c.reach(location), []string{c.text("receive_locations", location, "failed_to")})
		if c.text("receive_locations", location, "keep") == KeepCluster || !c.anyLeadsTo(firstPorts, port) {
			continue
		}
		r := settling.Response{
			SettleAfter: c.text("receive_locations", location, "settle_after"), OnEveryNode: c.runsOnEveryNode(location),
			Later: !slices.ContainsFunc(firstPorts, fallsBackToPort), Lookup: lookup,
		}
		if r.IsDetached() {
			c.warnf(p, remedyForDetached(r), "messages from %s leave their source while this port's responses are stored on one node only: "+
				"if that node fails, they wait until it runs the location again", c.formatPosition(keyPath{"receive_locations", location}))
		}
	}
}

func remedyForDetached(r settling.Response) string {
	if !r.OnEveryNode {
		return "set settle_after: chain or keep: cluster on that location"
	}
	return "run that location on a clustered host, with settle_after: chain"
}

// matchesKeyword reports whether an adapter's schema has a top-level keyword, whose own schema accepts
// an endpoint's properties.
func matchesKeyword(adapterSchema []byte, keyword string, endpoint any) bool {
	var keywords map[string]json.RawMessage
	if json.Unmarshal(adapterSchema, &keywords) != nil || keywords[keyword] == nil {
		return false
	}
	if endpoint == nil {
		endpoint = map[string]any{}
	}
	condition, err := compileSchema(keywords[keyword])
	return err == nil && condition.compiled.Validate(endpoint) == nil
}

// OnlyReads reports whether the adapter with this schema declares that the port's sends have no effect.
func (p SendPort) OnlyReads(sendSchema []byte) bool {
	return matchesKeyword(sendSchema, settling.ReadOnlyKeyword, p.Endpoint)
}
