package config

import (
	"encoding/json"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/route"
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
	switch {
	case port == "" || c.isSuspect(p) || !c.portExists(p, port):
	case lacksKeyword(c.facts.Adapters[adapter].ReceiveSchema, protocol.ListensKeyword):
		c.errorf(p, "set response_to on send port "+port+" instead", "adapter %s has no sender that waits for a reply", adapter)
	case !c.reaches(location, port) && len(c.callsBefore(location, port)) == 0:
		c.errorf(p, "add it to the location's to list or to a route", "send port %s gets no messages from this location", port)
	case slices.ContainsFunc(c.stepsOf("receive_locations", location), c.splits):
		c.errorf(p, "remove the step that splits, or set response_to on send port "+port+" instead", "a request that is split would have several responses")
	default:
		c.canRespond(p, port)
		for _, call := range append(c.callsBefore(location, port), port) {
			if slices.ContainsFunc(c.responseSteps(call), c.splits) {
				c.errorf(p, "remove the step that splits, or remove reply_from", "send port %s splits its responses, so a request would have several replies", call)
			}
		}
	}
}

func (c *deploymentCheck) splits(s writtenStep) bool { return c.stepFacts(s.name).Splits }

// callsBefore returns the ports whose responses can take a location's message to the last port.
func (c *deploymentCheck) callsBefore(location, last string) (calls []string) {
	if slices.Contains(c.list("receive_locations", location, "to"), last) {
		return nil // the reply is to the message itself
	}
	for _, port := range c.names("send_ports") {
		if c.anyLeadsTo(c.responsePorts(port), last) && c.anyLeadsTo(c.reach(location), port) {
			calls = append(calls, port)
		}
	}
	return calls
}

func (c *deploymentCheck) anyLeadsTo(from []string, to string) bool {
	seen := map[string]bool{}
	return slices.ContainsFunc(from, func(port string) bool { return c.leadsTo(port, to, seen) })
}

func (c *deploymentCheck) responseSteps(port string) []writtenStep {
	return c.stepsAt(keyPath{"send_ports", port, "response_steps"})
}

// responseRoutes returns the path of each of a port's response routes.
func (c *deploymentCheck) responseRoutes(port string) (routes []keyPath) {
	list := keyPath{"send_ports", port, "response_routes"}
	items, _ := c.lookup(list).([]any)
	for i := range items {
		routes = append(routes, list.with(strconv.Itoa(i)))
	}
	return routes
}

// responsePorts is like [SendPort.ResponsePorts].
func (c *deploymentCheck) responsePorts(port string) []string {
	ports := slices.Clone(c.list("send_ports", port, "response_to"))
	for _, at := range c.responseRoutes(port) {
		ports = append(ports, c.textsAt(at.with("to"))...)
	}
	return ports
}

// textsAt returns the strings of a list. The schema reports any other items.
func (c *deploymentCheck) textsAt(list keyPath) (texts []string) {
	items, _ := c.lookup(list).([]any)
	for _, item := range items {
		if text, ok := item.(string); ok {
			texts = append(texts, text)
		}
	}
	return texts
}

// responses checks what happens to a port's responses.
func (c *deploymentCheck) responses(port string) {
	var p keyPath
	for _, key := range []string{"response_steps", "response_routes", "response_to"} {
		if items, _ := c.section("send_ports", port)[key].([]any); len(items) > 0 {
			p = keyPath{"send_ports", port, key}
		}
	}
	if p == nil || c.isSuspect(p) || !c.canRespond(p, port) {
		return
	}
	c.responseTargets(port, keyPath{"send_ports", port, "response_to"})
	for _, at := range c.responseRoutes(port) {
		c.responseTargets(port, at.with("to"))
		if when, _ := c.lookup(at.with("when")).(string); when != "" {
			if err := route.CompileWhen(when); err != nil {
				c.errorf(at.with("when"), "see https://cel.dev for the syntax", "%s", wrongExpression(err))
			}
		}
	}
	c.responseStepRules(port)
	c.detachedResponses(p, port)
}

// responseTargets checks one list of ports that get a port's responses.
func (c *deploymentCheck) responseTargets(port string, list keyPath) {
	to := c.textsAt(list)
	for i, next := range to {
		at := list.with(strconv.Itoa(i))
		if slices.Index(to, next) < i {
			c.errorf(at, "remove it", "send port %s is listed twice", quoted(next))
		} else if c.portExists(at, next) && c.leadsTo(next, port, map[string]bool{}) {
			c.errorf(at, "send the responses to a port that does not lead back to "+port, "responses would circulate forever")
		}
	}
}

// responseStepRules checks how a port's response steps fit the rest of the deployment.
func (c *deploymentCheck) responseStepRules(port string) {
	steps := c.responseSteps(port)
	if len(steps) == 0 {
		return
	}
	p := keyPath{"send_ports", port}
	to := slices.Compact(slices.Sorted(slices.Values(c.responsePorts(port))))
	if len(to) == 0 && !c.replies(port) {
		c.errorf(p.with("response_steps"), "set response_to or response_routes, or name the port in a location's reply_from", "nothing gets the result of these steps")
	}
	if backup := c.text("send_ports", port, "backup"); backup != "" && len(c.responseSteps(backup)) == 0 {
		c.warnf(p.with("backup"), "give it response_steps and their destinations too", "messages that go to send port %s skip this port's response steps", quoted(backup))
	}
	if i := slices.IndexFunc(steps, c.splits); i >= 0 {
		for _, next := range to {
			c.partNames(steps[i], next)
		}
	}
}

// replies reports whether a port is a reply_from port, or can stand in for one.
func (c *deploymentCheck) replies(port string) bool {
	return slices.ContainsFunc(c.names("receive_locations"), func(location string) bool {
		return c.fallbackPath(c.text("receive_locations", location, "reply_from"), port, map[string]bool{}) != nil
	})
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
	next := append(c.fallbacks(from), c.responsePorts(from)...)
	if c.gathers(from) {
		next = append(next, from+batchconfig.SenderSuffix)
	}
	return slices.ContainsFunc(next, func(port string) bool { return c.leadsTo(port, to, seen) })
}
