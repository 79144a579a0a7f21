package config

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"sync"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Releases up to 0.8.0 had five versions of the defaults. This file converts their deployments as they
// are read, so it also covers backups and earlier versions. It describes stored data: do not change it
// when a default changes.

// Stored is a deployment in the ledger.
type Stored interface {
	GetName() string
	GetSource() []byte
	GetParsed() []byte
	GetInheritedDefaults() string
}

// addedByVersions lists the properties that a version of the defaults stored as if the file had set them.
var addedByVersions = []string{
	"attachment_names", "caller_order", "deduplicate", "ignore_case", "max_write_pause", "on_change", "retry_faults",
	"search", "skip_delimiter_spaces", "tls", "upload_order", "varying_shapes", "zero_formulas",
}

// DecodeStored decodes a deployment that any release has stored, as this release runs it.
func DecodeStored(s Stored) (*Deployment, error) {
	d, err := DecodeDeployment(s.GetParsed())
	if err != nil {
		return nil, err
	}
	schema, err := deploymentSchema()
	if err != nil {
		return nil, err
	}
	m := migration{d, sync.OnceValue(func() *deploymentCheck { return readDeployment(s.GetName(), s.GetSource(), Facts{}, schema) })}
	version := cmp.Or(d.Defaults, s.GetInheritedDefaults(), "0.5")
	for name, l := range d.ReceiveLocations {
		at := keyPath{"receive_locations", name}
		l.Endpoint = m.properties(at.with("endpoint"), l.Adapter, l.Endpoint)
		m.steps(at.with("steps"), l.Steps)
		if l.isOutbox() {
			m.order(name, &l)
		}
		if version == "0.4" || version == "0.5" {
			l.earlierDefaults = version
		}
		d.ReceiveLocations[name] = l
	}
	for name, p := range d.SendPorts {
		at := keyPath{"send_ports", name}
		p.Endpoint = m.properties(at.with("endpoint"), p.Adapter, p.Endpoint)
		m.steps(at.with("steps"), p.Steps)
		m.steps(at.with("response_steps"), p.ResponseSteps)
		p.ResponseKeeps = ""
		d.SendPorts[name] = p
	}
	// Releases up to 0.4.0 stored the default of max_in_flight like a value from the file.
	if d.Defaults == "" && d.unsetInFlight().isEmpty() && m.file().root != nil {
		d.resetInFlight(m.file().unsetInFlight())
	}
	return d, nil
}

type migration struct {
	stored *Deployment
	// file reads the deployment's source, which most deployments do not need.
	file func() *deploymentCheck
}

// properties returns a copy without the retired properties, and those that the file did not set.
func (m migration) properties(at keyPath, adapter string, stored map[string]any) map[string]any {
	out := maps.Clone(stored)
	maps.DeleteFunc(out, func(key string, _ any) bool {
		if slices.Contains(retiredProperties[key].owners, adapter) {
			return true
		}
		return slices.Contains(addedByVersions, key) && m.fileLacks(at.with(key))
	})
	return out
}

// order takes the order of an outbox from its file, because the general defaults were stored like its values.
func (m migration) order(name string, l *ReceiveLocation) {
	l.Ordered = m.file().flag("receive_locations", name, "ordered", l.Ordered)
	if l.Delivery != AtLeastOnce { // it cannot hold
		l.OnFailure = cmp.Or(m.file().text("receive_locations", name, "on_failure"), l.OnFailure)
	}
}

func (m migration) fileLacks(p keyPath) bool {
	root := m.file().root
	return root != nil && root.descend(p[:2]) != nil && root.descend(p) == nil
}

func (m migration) steps(list keyPath, steps []Step) {
	for i, s := range steps {
		with := m.properties(list.with(strconv.Itoa(i), "with"), m.stored.StepAdapters[s.Step], s.With)
		if len(with) != len(s.With) {
			steps[i].With = with
			steps[i].storedWith = s.With
		}
	}
}

// StoredSettings returns the settings with which a step was deployed. The delivery states of items
// identify their steps by these.
func (s Step) StoredSettings() map[string]any {
	if s.storedWith != nil {
		return s.storedWith
	}
	return s.With
}

// KeptSetting is a default of an earlier release that a location keeps, because the current one could
// pick up, delete or repeat items that the location has not so far.
type KeptSetting struct {
	Location string
	// Key is settle_after, or a property of the endpoint.
	Key string
	// Value is the kept value, and Default the current default.
	Value, Default any
	// Risk says what can happen with Default.
	Risk string
}

const settleAfterKey = "settle_after"

// Path returns the setting's path in its location.
func (k KeptSetting) Path() string {
	if k.Key == settleAfterKey {
		return k.Key
	}
	return "endpoint." + k.Key
}

// IsSetIn reports whether a parsed location sets the key to any value.
func (k KeptSetting) IsSetIn(l ReceiveLocation) bool {
	if k.Key == settleAfterKey {
		return l.SettleAfter != ""
	}
	return l.Endpoint[k.Key] != nil
}

// KeptSettings returns the earlier defaults that the result of [DecodeStored] runs with.
func (d *Deployment) KeptSettings(adapters map[string]AdapterFacts) (kept []KeptSetting) {
	reach := sync.OnceValue(d.Reach)
	responds := func(port string) bool { return len(d.SendPorts[port].ResponsePorts()) > 0 }
	for _, name := range sortedKeys(d.ReceiveLocations) {
		l := d.ReceiveLocations[name]
		if l.earlierDefaults == "" {
			continue
		}
		keep := func(key string, value, current any, risk string) {
			if k := (KeptSetting{name, key, value, current, risk}); !k.IsSetIn(l) {
				kept = append(kept, k)
			}
		}
		schema := adapters[l.Adapter].ReceiveSchema
		if selectsFilesByName(l, schema) {
			keep("ignore_case", false, true, "it also picks up old files whose names differ only in case")
		}
		if l.Adapter == "imap" && cmp.Or(l.Endpoint["after_delivery"], "mark") != "mark" {
			keep("search", "unseen", "auto", "it also picks up old emails that someone has opened")
		}
		if l.Adapter == "sql" && readsChangingRows(l) {
			value := map[string]string{"0.4": "send", "0.5": "alert"}[l.earlierDefaults]
			keep("on_change", value, "suspend", "it suspends each row that changes while it is delivered")
		}
		if settledEarly(l, schema) && slices.ContainsFunc(reach()(name), responds) {
			keep(settleAfterKey, "call", "chain", "senders and rows wait until all results are delivered")
		}
	}
	return kept
}

// applyKeptSettings needs d to own its map of locations.
func (d *Deployment) applyKeptSettings(adapters map[string]AdapterFacts) {
	for _, k := range d.KeptSettings(adapters) {
		l := d.ReceiveLocations[k.Location]
		if k.Key == settleAfterKey {
			l.SettleAfter, _ = k.Value.(string)
		} else {
			l.Endpoint = withProperty(l.Endpoint, k.Key, k.Value)
		}
		d.ReceiveLocations[k.Location] = l
	}
}

// selectsFilesByName also recognizes custom adapters that are built on package sdk/files.
func selectsFilesByName(l ReceiveLocation, schema []byte) bool {
	hasPattern := func(key string) bool { return l.Endpoint[key] != nil && l.Endpoint[key] != "*" }
	if !slices.ContainsFunc([]string{"pattern", "regexp", "exclude", "exclude_directories", "done_file"}, hasPattern) {
		return false
	}
	var declared struct{ Properties map[string]any }
	_ = decodeExactly(schema, &declared) // an adapter that is not installed does not run
	return declared.Properties["ignore_case"] != nil && declared.Properties["stable_for"] != nil
}

// readsChangingRows reports whether on_change applies to a sql location.
func readsChangingRows(l ReceiveLocation) bool {
	isSet := func(key string) bool { return l.Endpoint[key] != nil }
	return isSet("query") && !slices.ContainsFunc([]string{"version", "volatile", "outbox"}, isSet)
}

func settledEarly(l ReceiveLocation, schema []byte) bool {
	if l.Adapter == "sql" {
		cursor, _ := l.Endpoint["cursor"].([]any)
		return len(cursor) < 2 // otherwise each version of a row has its own key
	}
	listens := schema != nil && !lacksKeyword(schema, protocol.ListensKeyword)
	return l.ReplyFrom != "" || listens && l.Keep != KeepCluster
}

func withProperty(properties map[string]any, key string, value any) map[string]any {
	out := map[string]any{key: value}
	maps.Copy(out, properties)
	return out
}

// EncodeForLedger encodes the deployment so that a node of release 0.8.0 runs it with the same defaults.
func (d *Deployment) EncodeForLedger() ([]byte, error) {
	// Such a node tests connections with the stored properties alone.
	withTLS := func(adapter string, endpoint map[string]any) map[string]any {
		if slices.Contains([]string{"ftp", "imap", "pop3", "smtp"}, adapter) {
			return withProperty(endpoint, "tls", "auto")
		}
		return endpoint
	}
	out := *d
	out.Defaults = LastDefaults
	out.ReceiveLocations = maps.Clone(d.ReceiveLocations)
	out.SendPorts = maps.Clone(d.SendPorts)
	for name, l := range d.ReceiveLocations {
		l.SettleAfter = cmp.Or(l.SettleAfter, settleAfterChain)
		l.Endpoint = withTLS(l.Adapter, l.Endpoint)
		out.ReceiveLocations[name] = l
	}
	for name, p := range d.SendPorts {
		p.ResponseKeeps = "all"
		p.Endpoint = withTLS(p.Adapter, p.Endpoint)
		out.SendPorts[name] = p
	}
	if unset := d.unsetInFlight(); !unset.isEmpty() {
		return out.encode(&unset)
	}
	return out.Encode()
}
