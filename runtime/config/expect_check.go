package config

import (
	"encoding/json"
	"errors"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/runtime/expect"
)

// expectations validates a location's attention_after and expect settings.
func (c *deploymentCheck) expectations(p keyPath) {
	at := p.with("attention_after")
	if text, ok := c.lookup(at).(string); ok && !c.isSuspect(at) {
		if d, err := time.ParseDuration(text); err == nil && d < 0 {
			c.errorf(at, "use a duration such as 1h, or 0s to disable the alert", "%s is negative", quoted(text))
		}
	}
	items, _ := c.lookup(p.with("expect")).([]any)
	for i, item := range items {
		at := p.with("expect", strconv.Itoa(i))
		if section, ok := item.(map[string]any); ok && !c.isSuspect(at) && !c.anySuspect(at, section) {
			c.expectation(at, section)
		}
	}
}

func (c *deploymentCheck) anySuspect(p keyPath, section map[string]any) bool {
	for key := range section {
		if c.isSuspect(p.with(key)) {
			return true
		}
	}
	return false
}

func (c *deploymentCheck) expectation(p keyPath, section map[string]any) {
	var spec expect.Spec
	data, err := json.Marshal(section)
	if err == nil {
		err = json.Unmarshal(data, &spec)
	}
	if err == nil {
		_, err = expect.Parse(spec)
	}
	var problem *expect.Problem
	switch {
	case errors.As(err, &problem) && section[problem.Key] != nil:
		c.errorf(p.with(problem.Key), problem.Remedy, "%s", problem.Text)
	case errors.As(err, &problem):
		c.errorf(p, problem.Remedy, "%s %s", problem.Key, problem.Text)
	case err != nil:
		c.errorf(p, "see fairlead help deploy", "is invalid: %v", err)
	}
}
