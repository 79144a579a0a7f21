package config

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/fairlead-io/fairlead/internal/contract/inflight"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// inFlight is what an adapter declares for one endpoint. Zero means nothing.
type inFlight struct {
	// always comes from protocol.InFlightKeyword.
	always  int
	listens bool
	// The rest comes from an [inflight.Rule].
	byRule, sends int
	widens        bool
}

func (f inFlight) most() int { return max(f.always, f.byRule) }

// setTo replaces the declared numbers with the one in a port's file.
func (f inFlight) setTo(n int) inFlight {
	if f.always > 0 {
		f.always = n
	}
	if f.byRule > 0 {
		f.byRule = n
	}
	return f
}

// inFlightSchemas caches the decoded schemas of one direction, by adapter.
type inFlightSchemas map[string]inFlightSchema

type inFlightSchema struct {
	raw       map[string]any
	rule      inflight.Rule
	condition *schema // nil without a valid rule
}

func (cache inFlightSchemas) of(adapter string, text []byte) inFlightSchema {
	s, ok := cache[adapter]
	if !ok {
		s = decodeInFlight(text)
		cache[adapter] = s
	}
	return s
}

// decodeInFlight ignores what is malformed, which leaves the general default.
func decodeInFlight(text []byte) (s inFlightSchema) {
	if !bytes.Contains(text, []byte(protocol.InFlightKeyword)) || decodeExactly(text, &s.raw) != nil {
		return s
	}
	rule, _ := json.Marshal(s.raw[inflight.Keyword]) // it came from JSON
	s.rule.If = map[string]any{}
	if json.Unmarshal(rule, &s.rule) == nil && s.rule.Messages > 0 {
		condition, _ := json.Marshal(s.rule.If)
		s.condition, _ = compileSchema(condition)
	}
	return s
}

// at returns what the schema declares for an endpoint.
func (s inFlightSchema) at(endpoint map[string]any) (f inFlight) {
	if s.raw == nil {
		return f
	}
	for property, value := range endpoint {
		keywords := subschema(s.raw, property)
		if unless, ok := keywords[protocol.InFlightKeyword+"-unless"]; ok && fmt.Sprint(unless) == fmt.Sprint(value) {
			return inFlight{}
		}
		f.listens = f.listens || keywords[protocol.ListenerKeyword] == protocol.ListenerAddress
		if declared, ok := number64(keywords[protocol.InFlightKeyword]); ok && value != "" {
			f.always = max(f.always, int(min(declared, maxInFlightLimit)))
		}
	}
	if s.condition != nil && s.condition.compiled.Validate(endpoint) == nil {
		f.byRule = min(s.rule.Messages, maxInFlightLimit)
		f.widens = s.rule.Widens
		if with := s.rule.SendsWith; with == "" || endpoint[with] == true {
			f.sends = min(s.rule.Sends, maxInFlightLimit)
		}
	}
	return f
}
