package config

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/schedule"
	"github.com/fairlead-io/fairlead/sdk"
)

// Failback modes.
const (
	FailbackNever     = "never"
	FailbackImmediate = "immediate"
	FailbackWindow    = "window"
)

// Failback defines whether a group automatically moves from a healthy owner to a better one: a
// preferred owner that has returned, or a node with less load.
type Failback struct {
	Mode string `json:"mode"`
	// Window, Timezone and Holidays are set only in window mode. Timezone defaults to UTC.
	Window   string            `json:"window"`
	Timezone string            `json:"timezone"`
	Holidays schedule.Holidays `json:"holidays,omitempty"`

	// From, To and Location are the parsed Window and Timezone. From and To are wall clock times
	// since midnight, with To at most 24 h. If From is after To, the window spans midnight.
	From     time.Duration  `json:"-"`
	To       time.Duration  `json:"-"`
	Location *time.Location `json:"-"`
}

// Restart bounds how often a host is restarted on the same node. After that, its group moves to
// another node.
type Restart struct {
	Max    int          `json:"max" jsonschema:"minimum=0,maximum=1000,default=1" jsonschema_description:"Maximum number of restarts on the same node. With 0, the group fails over immediately."`
	Within sdk.Duration `json:"within" jsonschema:"default=15m" jsonschema_description:"Period in which restarts are counted."`
}

// Failover bounds how often a group moves to another node because of failures. After that, the
// group stays on its node for some time, and its working adapters keep running.
type Failover struct {
	// Max is [MembersLessOne] if it is not set.
	Max        int          `json:"max" jsonschema:"minimum=0,maximum=60" jsonschema_description:"Maximum number of failovers caused by the group's own failures. Default: the number of members minus one."`
	Within     sdk.Duration `json:"within" jsonschema:"default=6h" jsonschema_description:"Period in which failovers are counted."`
	RetryAfter sdk.Duration `json:"retry_after" jsonschema:"default=1h" jsonschema_description:"Minimum time between further failovers once max is reached. To retry immediately, run fairlead host reset."`
}

// MembersLessOne is the value of Failover.Max that means the number of members minus one.
const MembersLessOne = -1

// Affinity names a group that should run on a different node. In a file, a bare name is a soft
// rule.
type Affinity struct {
	Group string `json:"group"`
	// Hard forbids sharing a node, even if that leaves a group without an owner.
	Hard bool `json:"hard,omitempty"`
}

// AdapterPin lists the allowed binaries of an adapter.
type AdapterPin struct {
	SHA256 []string `json:"sha256" jsonschema:"required,minItems=1" jsonschema_description:"SHA-256 checksums of the allowed binaries, as 64 hexadecimal digits. List one for each platform. A node runs its installed binary if that is listed, and otherwise the first one that it has."`
}

// Values of Host.Standby.
const (
	StandbyCold = "cold"
	StandbyWarm = "warm"
)

// MarshalJSON writes a failback as in a deployment file: one word, or a window.
func (f Failback) MarshalJSON() ([]byte, error) {
	if f.Mode != FailbackWindow {
		return json.Marshal(f.Mode)
	}
	return json.Marshal(struct {
		Window   string            `json:"window"`
		Timezone string            `json:"timezone"`
		Holidays schedule.Holidays `json:"holidays,omitempty"`
	}{f.Window, f.Timezone, f.Holidays})
}

// UnmarshalJSON reads what MarshalJSON writes.
func (f *Failback) UnmarshalJSON(data []byte) error {
	var mode string
	if json.Unmarshal(data, &mode) == nil {
		if mode != FailbackNever && mode != FailbackImmediate {
			return fmt.Errorf("unknown failback mode %q", mode)
		}
		*f = Failback{Mode: mode}
		return nil
	}
	var v struct {
		Window   string            `json:"window"`
		Timezone string            `json:"timezone"`
		Holidays schedule.Holidays `json:"holidays,omitempty"`
	}
	if err := decodeExactly(data, &v); err != nil {
		return err
	}
	*f = Failback{Mode: FailbackWindow, Window: v.Window, Timezone: v.Timezone, Holidays: v.Holidays}
	return f.parse()
}

// parse sets From, To and Location.
func (f *Failback) parse() (err error) {
	if f.Mode != FailbackWindow {
		return nil
	}
	if f.From, f.To, err = parseWindow(f.Window); err != nil {
		return err
	}
	f.Location, err = loadZone(f.Timezone)
	return err
}

// windowPattern matches a daily time window.
const windowPattern = `^([01][0-9]|2[0-3]):[0-5][0-9]-(([01][0-9]|2[0-3]):[0-5][0-9]|24:00)$`

// parseWindow parses text that matches windowPattern.
func parseWindow(text string) (from, to time.Duration, err error) {
	var h1, m1, h2, m2 int
	if n, err := fmt.Sscanf(text, "%02d:%02d-%02d:%02d", &h1, &m1, &h2, &m2); err != nil || n != 4 {
		return 0, 0, fmt.Errorf("%s is not a window such as 22:00-04:00", quoted(text))
	}
	at := func(h, m int) time.Duration { return time.Duration(h)*time.Hour + time.Duration(m)*time.Minute }
	return at(h1, m1), at(h2, m2), nil
}

var errLocalZone = errors.New("can be a different time zone on each node")

// loadZone returns a time zone of the IANA database; UTC for none.
func loadZone(name string) (*time.Location, error) {
	if name == "Local" {
		return nil, errLocalZone
	}
	location, err := time.LoadLocation(name)
	if err != nil {
		return nil, fmt.Errorf("time zone %s is not known on this node", quoted(name))
	}
	return location, nil
}

// JSONSchema returns the schema of a failback, which is either a mode string or a window object.
func (Failback) JSONSchema() *jsonschema.Schema {
	window := jsonschema.NewProperties()
	window.Set("window", &jsonschema.Schema{
		Type: "string", Pattern: windowPattern, Examples: []any{"22:00-04:00"},
		Description: "Time of day during which the group may move. It may span midnight.",
	})
	holidays := schedule.Holidays("").JSONSchema()
	holidays.Description = "Dates on which the group does not move, such as 2026-12-25, or 12-25 for every year."
	window.Set("holidays", holidays)
	window.Set("timezone", &jsonschema.Schema{
		Type: "string", Default: "UTC", Examples: []any{"Europe/Paris"},
		Description: "IANA time zone of the window.",
	})
	return &jsonschema.Schema{
		Extras: map[string]any{"type": []string{"string", "object"}},
		If:     &jsonschema.Schema{Type: "string"}, Then: &jsonschema.Schema{Enum: []any{FailbackNever, FailbackImmediate}},
		Properties: window, Required: []string{"window"}, AdditionalProperties: jsonschema.FalseSchema,
		Default: FailbackNever,
	}
}

// JSONSchema returns the schema of an anti-affinity, which is either a group name or an object.
func (Affinity) JSONSchema() *jsonschema.Schema {
	keys := jsonschema.NewProperties()
	keys.Set("group", &jsonschema.Schema{Type: "string", Description: "Group that should run on a different node."})
	keys.Set("hard", &jsonschema.Schema{
		Type: "boolean", Default: false,
		Description: "If true, the groups never share a node, even if one of them then cannot run. If false, they share one only when no other node is available.",
	})
	return &jsonschema.Schema{
		Extras:     map[string]any{"type": []string{"string", "object"}},
		Properties: keys, Required: []string{"group"}, AdditionalProperties: jsonschema.FalseSchema,
	}
}
