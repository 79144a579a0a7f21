package config

import (
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
)

// A binary record can contain any byte. This file refuses the combinations in which the registry step's
// records would be joined or cut at a separator, or taken for a batch.

const recordsFormat = "records"

func (s writtenStep) setting(key string) any {
	with, _ := s.values["with"].(map[string]any)
	return with[key]
}

// isRegistry reports whether a step is the built-in registry step with an action.
func (c *deploymentCheck) isRegistry(s writtenStep, action string) bool {
	adapter := c.stepFacts(s.name).adapter
	return s.name == "registry" && s.setting("action") == action && (adapter == builtin.StepsPlugin || adapter == "")
}

// registryAtLocation checks the steps of a location, also together with those of its ports.
func (c *deploymentCheck) registryAtLocation(location string) {
	steps := c.contentSteps("receive_locations", location)
	c.registryBesideSplit(steps)
	if len(steps) > 0 && c.isRegistry(steps[0], "decode") {
		c.decodesFrom(Error, steps[0], location)
	}
	encodes := len(steps) > 0 && c.isRegistry(steps[len(steps)-1], "encode")
	if !encodes && (len(steps) > 0 || c.queueSetting("receive_locations", location, "batch") == nil) {
		return
	}
	for _, port := range c.reach(location) {
		severity := Warning // the routes may keep the messages apart
		if slices.Contains(c.list("receive_locations", location, "to"), port) {
			severity = Error
		}
		own := c.contentSteps("send_ports", port)
		if encodes && len(own) == 0 {
			c.encodesFor(severity, steps[len(steps)-1], port)
		}
		if !encodes && len(own) > 0 && c.isRegistry(own[0], "decode") {
			c.decodesFrom(severity, own[0], location)
		}
	}
}

func (c *deploymentCheck) registryAtPort(port string) {
	if steps := c.contentSteps("send_ports", port); len(steps) > 0 && c.isRegistry(steps[len(steps)-1], "encode") {
		c.encodesFor(Error, steps[len(steps)-1], port)
	}
}

// contentSteps returns an endpoint's steps, without those that never touch the content.
func (c *deploymentCheck) contentSteps(section, name string) []writtenStep {
	return slices.DeleteFunc(c.stepsOf(section, name), func(s writtenStep) bool { return s.name == "set" || s.name == "filter" })
}

// decodesFrom checks a step that decodes what a location receives.
func (c *deploymentCheck) decodesFrom(severity Severity, s writtenStep, location string) {
	batch := c.queueSetting("receive_locations", location, "batch")
	inBulk := s.setting("format") == recordsFormat
	switch at := s.at.with("with"); {
	case batch != nil && batch["format"] != recordsFormat:
		c.add(severity, at, false, "cannot decode the batches of receive location "+location+", which joins binary records with a separator",
			"set format: records on both the batch and this step, or remove batch")
	case batch != nil && !inBulk:
		c.add(severity, at, false, "decodes one record, but receive location "+location+" delivers batches", "set format: records on this step")
	case batch == nil && inBulk && c.queueSetting("receive_locations", location) != nil:
		c.warnf(at.with("format"), "remove it, or set batch: {format: records} on the location's endpoint",
			"expects batches, but receive location %s does not form them", location)
	}
}

// encodesFor checks a step that encodes what a port sends.
func (c *deploymentCheck) encodesFor(severity Severity, s writtenStep, port string) {
	split := c.queueSetting("send_ports", port, "split")
	inBulk := s.setting("format") == recordsFormat
	switch at := s.at.with("with"); {
	case c.gathers(port) && !inBulk && c.endpoint("send_ports", port)["format"] != "zip":
		c.add(severity, at, false, "writes binary records, which the batch of send port "+port+" would join as text",
			"remove batch, or move this step to the batch's steps with format: records")
	case split != nil && split["format"] != recordsFormat:
		c.add(severity, at, false, "writes binary records, which send port "+port+" would cut at every separator",
			"set format: records on both split and this step, or remove split")
	case split != nil && !inBulk:
		c.add(severity, at, false, "writes one record, but send port "+port+" expects a line for each", "set format: records on this step")
	case split == nil && inBulk && c.queueSetting("send_ports", port) != nil:
		c.warnf(at.with("format"), "remove it, or set split: {format: records} on the port's endpoint",
			"writes a line for each record, but send port %s sends them all as one message", port)
	case s.setting("key_subject") != nil && c.queueSetting("send_ports", port)["key"] != nil:
		c.add(severity, at.with("key_subject"), false, "has no effect, because send port "+port+" replaces the key",
			"remove key from the port's endpoint, and name the key's property in key_property")
	}
}

// registryBesideSplit refuses a split step that would cut binary records as text.
func (c *deploymentCheck) registryBesideSplit(steps []writtenStep) {
	isBinary := func(i int, action string) bool {
		return i >= 0 && i < len(steps) && c.isRegistry(steps[i], action) && steps[i].setting("format") != recordsFormat
	}
	for i, s := range steps {
		cutsLines := s.name == "split" && s.setting("format") == "lines" && s.values["when"] == nil
		if cutsLines && (isBinary(i-1, "encode") || isBinary(i+1, "decode")) {
			c.errorf(s.at.with("step"), "split the JSON instead: after decoding, or before encoding", "would cut binary records at every newline byte")
		}
	}
}

// queueSetting returns a queue endpoint, or a mapping within it. It is nil for other adapters.
func (c *deploymentCheck) queueSetting(section, name string, keys ...string) map[string]any {
	if c.text(section, name, "adapter") != "queue" {
		return nil
	}
	found, _ := c.lookup(keyPath{section, name, "endpoint"}.with(keys...)).(map[string]any)
	return found
}
