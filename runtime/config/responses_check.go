package config

import (
	"encoding/json"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// lacksKeyword reports whether an adapter's schema is known and does not set a top-level keyword.
func lacksKeyword(schema []byte, keyword string) bool {
	var keywords map[string]json.RawMessage
	return json.Unmarshal(schema, &keywords) == nil && string(keywords[keyword]) != "true"
}

// replyFrom checks the port whose responses go to a location's senders.
func (c *deploymentCheck) replyFrom(location string) {
	p, port := keyPath{"receive_locations", location, "reply_from"}, c.text("receive_locations", location, "reply_from")
	adapter := c.text("receive_locations", location, "adapter")
	splits := func(s writtenStep) bool { return c.stepFacts(s.name).Splits }
	switch {
	case port == "" || c.isSuspect(p) || !c.portExists(p, port):
	case lacksKeyword(c.facts.Adapters[adapter].ReceiveSchema, protocol.ListensKeyword):
		c.errorf(p, "set response_to on send port "+port+" instead", "adapter %s has no sender that waits for a reply", adapter)
	case !c.reaches(location, port):
		c.errorf(p, "add it to the location's to list or to a route", "send port %s gets no messages from this location", port)
	case slices.ContainsFunc(c.stepsOf("receive_locations", location), splits):
		c.errorf(p, "remove the step that splits, or set response_to on send port "+port+" instead", "a request that is split would have several responses")
	default:
		c.canRespond(p, port)
	}
}

// responseTo checks the ports that get a port's responses.
func (c *deploymentCheck) responseTo(port string) {
	p, to := keyPath{"send_ports", port, "response_to"}, c.list("send_ports", port, "response_to")
	if len(to) == 0 || c.isSuspect(p) || !c.canRespond(p, port) {
		return
	}
	for i, next := range to {
		at := p.with(strconv.Itoa(i))
		if slices.Index(to, next) < i {
			c.errorf(at, "remove it", "send port %s is listed twice", quoted(next))
		} else if c.portExists(at, next) && c.leadsTo(next, port, map[string]bool{}) {
			c.errorf(at, "send the responses to a port that does not lead back to "+port, "responses would circulate forever")
		}
	}
	for _, location := range c.names("receive_locations") {
		if c.reaches(location, port) && c.text("receive_locations", location, "keep") != KeepCluster {
			c.warnf(p, "set keep: cluster on that location", "responses to messages from %s are stored on one node only: if it fails, they wait until it owns the location again",
				c.formatPosition(keyPath{"receive_locations", location}))
		}
	}
}

func (c *deploymentCheck) portExists(p keyPath, port string) bool {
	exists := c.has("send_ports", port)
	if !exists && !c.isSuspect(keyPath{"send_ports"}) {
		c.errorf(p, c.suggestion(port, c.names("send_ports"), "send ports", "add it under send_ports"), "there is no send port %s", quoted(port))
	}
	return exists
}

// canRespond reports at p why a port cannot return responses, unless it can.
func (c *deploymentCheck) canRespond(p keyPath, port string) bool {
	switch adapter := c.text("send_ports", port, "adapter"); {
	case c.gathers(port):
		c.errorf(p, "use a port without a batch section", "send port %s gathers batches, so a single message gets no response", port)
	case lacksKeyword(c.facts.Adapters[adapter].SendSchema, protocol.RespondsKeyword):
		c.errorf(p, "use an adapter that does, such as http or sql", "send port %s uses adapter %s, which returns no responses", port, adapter)
	case c.contentPort(port) != "":
		c.errorf(p, "remove claim_check from the port", "send port %s has a claim check, so a response could be about a claim instead of the message", port)
	default:
		return true
	}
	return false
}

// leadsTo reports whether a message for one port, or a response to it, can reach another.
func (c *deploymentCheck) leadsTo(from, to string, seen map[string]bool) bool {
	if from == to || seen[from] {
		return from == to
	}
	seen[from] = true
	next := append(c.fallbacks(from), c.list("send_ports", from, "response_to")...)
	if c.gathers(from) {
		next = append(next, from+batchconfig.SenderSuffix)
	}
	return slices.ContainsFunc(next, func(port string) bool { return c.leadsTo(port, to, seen) })
}
