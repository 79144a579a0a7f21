// Package tracecontext validates W3C Trace Context values, and converts them between headers and
// message properties. It does not depend on OpenTelemetry, so that adapters stay small.
package tracecontext

import (
	"regexp"
	"strings"
)

// A property's name is Prefix followed by the name of its header.
const (
	Prefix         = "trace."
	ParentHeader   = "traceparent"
	StateHeader    = "tracestate"
	ParentProperty = Prefix + ParentHeader
	StateProperty  = Prefix + StateHeader
)

// The size limits of tracestate that the specification requires implementations to support.
const (
	maxStateBytes   = 512
	maxStateMembers = 32
)

var (
	// Versions after 00 may add fields.
	parentFormat = regexp.MustCompile(`^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(-[!-~]{0,200})?$`)
	memberFormat = regexp.MustCompile(`^[a-z0-9][a-z0-9_*/@-]{0,255}=[ -+\--<>-~]{1,256}$`)
)

// Parent is a parsed traceparent. The IDs and flags are in hexadecimal.
type Parent struct{ TraceID, SpanID, Flags string }

// ParseParent parses a traceparent and reports whether it is valid.
func ParseParent(value string) (Parent, bool) {
	if !parentFormat.MatchString(value) {
		return Parent{}, false
	}
	version, p, rest := value[:2], Parent{value[3:35], value[36:52], value[53:55]}, value[55:]
	return p, version != "ff" && (version != "00" || rest == "") && strings.Trim(p.TraceID, "0") != "" && strings.Trim(p.SpanID, "0") != ""
}

// Set replaces the trace properties with the given header values. It omits invalid values, and a
// tracestate without a valid traceparent.
func Set(properties map[string]string, parent, state string) {
	delete(properties, ParentProperty)
	delete(properties, StateProperty)
	if parent, state = clean(parent, state); parent != "" {
		properties[ParentProperty] = parent
	}
	if state != "" {
		properties[StateProperty] = state
	}
}

// Get returns the header values for a message. An invalid or missing value is "".
func Get(properties map[string]string) (parent, state string) {
	return clean(properties[ParentProperty], properties[StateProperty])
}

func clean(parent, state string) (string, string) {
	parent = strings.Trim(parent, " \t")
	if _, ok := ParseParent(parent); !ok {
		return "", ""
	}
	return parent, cleanState(state)
}

// cleanState drops the members that exceed the size limit. The most recent ones come first.
func cleanState(state string) string {
	var members []string
	size := -1
	for member := range strings.SplitSeq(state, ",") {
		if member = strings.Trim(member, " \t"); member == "" {
			continue
		}
		if size += 1 + len(member); size > maxStateBytes || len(members) == maxStateMembers {
			break
		}
		if !memberFormat.MatchString(member) {
			return ""
		}
		members = append(members, member)
	}
	return strings.Join(members, ",")
}
