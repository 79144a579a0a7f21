package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// keyVersions lists the deployment keys and enum values of each section, with the ledger version that
// introduced them. Version 2 nodes reject a deployment with unknown keys and then run nothing,
// so newer keys are not stored while such nodes may exist. A new key's default must match the
// behavior before the key existed.
//
// A * matches any name or index. Keys under endpoint and with belong to the adapters and steps.
var keyVersions = []keyVersion{
	{2, "", "hosts receive_locations send_ports routes adapters"},
	{6, "", "application"},
	{2, "hosts.*", "clustered group possible_owners preferred_owners failback restart failover anti_affinity standby drain_timeout"},
	{3, "hosts.*", "limits"},
	{3, "hosts.*.limits", "memory"},
	{5, "hosts.*", "drill address"},
	{5, "hosts.*.address.*", "ip interface"},
	{5, "hosts.*.drill", "cron timezone move"},
	{6, "hosts.*", "depends_on start_timeout"},
	{6, "hosts.*.depends_on.*", "mount port command every timeout threshold"},
	{2, "hosts.*.failback", "never immediate window timezone"},
	{2, "hosts.*.restart", "max within"},
	{2, "hosts.*.failover", "max within retry_after"},
	{2, "hosts.*.anti_affinity.*", "group hard"},
	{2, "hosts.*.standby", "cold warm"},
	{2, "receive_locations.*", "host adapter endpoint schedule to max_in_flight enabled ordered order_by on_failure delivery track"},
	{3, "receive_locations.*", "source was attention_after expect keep claims"},
	{3, "receive_locations.*.expect.*", "name at_least by since every between days holidays timezone"},
	{3, "receive_locations.*.keep", "suspended cluster"},
	{5, "receive_locations.*", "steps on_bad_part failed_to reply_from"},
	{5, "receive_locations.*.steps.*", "step with when files timeout"},
	{5, "receive_locations.*.on_bad_part", "fail_item fail_part"},
	{7, "receive_locations.*", "start description"},
	{7, "receive_locations.*.start", "all new"},
	{2, "receive_locations.*.schedule", "every cron window max_items max_bytes timezone"},
	{2, "receive_locations.*.on_failure", "suspend hold"},
	{2, "receive_locations.*.delivery", "exactly-once at-least-once"},
	{2, "receive_locations.*.track", "none headers content"},
	{2, "routes.*", "name when to"},
	{2, "send_ports.*", "host adapter endpoint retry in_doubt max_in_flight ordered backup rate window timezone"},
	{3, "send_ports.*", "claim_check"},
	{5, "send_ports.*", "backup_after steps failed_to response_to"},
	{5, "send_ports.*.steps.*", "step with when files timeout"},
	{7, "send_ports.*", "response_steps response_routes"},
	{7, "send_ports.*.response_steps.*", "step with when files timeout"},
	{7, "send_ports.*.response_routes.*", "name when to"},
	{6, "send_ports.*", "batch"},
	{6, "send_ports.*.batch", "format max_messages max_bytes max_age cron timezone group_by columns header delimiter line_endings root namespace store steps"},
	{6, "send_ports.*.batch.format", "csv json xml lines zip"},
	{6, "send_ports.*.batch.line_endings", "lf crlf"},
	{6, "send_ports.*.batch.steps.*", "step with when files timeout"},
	{3, "send_ports.*.claim_check", "port above"},
	{2, "send_ports.*.retry", "attempts interval backoff jitter"},
	{2, "send_ports.*.in_doubt", "resend suspend"},
	{2, "adapters.*", "sha256"},
	{7, "", "counters notify"},
	{7, "notify", "to url authorization template"},
	{7, "counters.*", "per start digits max wrap"},
	{7, "send_ports.*", "counters holidays description"},
	{7, "send_ports.*.batch", "counters holidays"},
	{7, "receive_locations.*.schedule", "holidays"},
	{7, "hosts.*.drill", "holidays"},
	{7, "hosts.*.failback", "holidays"},
	{8, "", "defaults"},
	{8, "defaults", "0.4 0.5 0.6 0.7 0.8"},
	{8, "receive_locations.*", "record_order"},
	{8, "receive_locations.*.record_order", "keep ignore"},
	{8, "receive_locations.*.keep", "none"},
	{8, "receive_locations.*", "settle_after"},
	{8, "receive_locations.*.settle_after", "chain call"},
	{8, "send_ports.*", "implicit_overwrite response_keeps on_failure"},
	{8, "send_ports.*.on_failure", "suspend hold"},
	{8, "send_ports.*.response_keeps", "all custom"},
	{8, "send_ports.*.implicit_overwrite", "warn refuse"},
	{8, "", "tables"},
	{8, "tables.*", "defaults rows"}, // never stored
	{8, "receive_locations.*", "for_each"},
	{8, "send_ports.*", "for_each"},
	{8, "routes.*", "for_each"},
	{8, "send_ports.*.response_routes.*", "for_each"}, // never stored
	{8, "counters.*", "for_each"},                     // never stored
	{8, "send_ports.*.batch", "own_format"},           // never stored
	{6, "", "variables base_directory"},               // never stored
}

type keyVersion struct {
	since          uint32
	section, names string
}

// keyVersionsOf returns a section's keys and enum values with their versions.
func keyVersionsOf(section keyPath) map[string]uint32 {
	found, name := map[string]uint32{}, strings.Join(section, ".")
	for _, w := range keyVersions {
		if w.section == name {
			for _, word := range strings.Fields(w.names) {
				found[word] = w.since
			}
		}
	}
	return found
}

// NeedsVersionError reports a deployment that nodes of an earlier version could not run.
type NeedsVersionError struct {
	// Key is the path of a key in the deployment, such as receive_locations.orders.source.
	Key string
	// Version is the first version of the ledger's state machine with the key or its value.
	Version uint32
}

func (e *NeedsVersionError) Error() string {
	return fmt.Sprintf("%s requires ledger version %d", e.Key, e.Version)
}

// EncodeFor encodes the deployment for nodes that support at most the given ledger version. A
// newer key is omitted if it has its default value; otherwise the error is a
// [*NeedsVersionError].
func (d *Deployment) EncodeFor(version uint32) ([]byte, error) {
	if name := d.firstSharedLocation(); name != "" && version < versionOfSharing {
		return nil, &NeedsVersionError{Key: "receive_locations." + name + " on a host that is not clustered", Version: versionOfSharing}
	}
	if name := d.firstBatchWithHolidays(); name != "" && version < versionOfHolidays {
		return nil, &NeedsVersionError{Key: "send_ports." + name + ".batch.holidays", Version: versionOfHolidays}
	}
	if name := d.firstChainedReply(); name != "" && version < versionOfCalls {
		return nil, &NeedsVersionError{Key: "receive_locations." + name + ".reply_from at the end of a chain of calls", Version: versionOfCalls}
	}
	whole, err := d.encodeFor(version)
	if err != nil {
		return nil, err
	}
	var tree any
	if err := decodeExactly(whole, &tree); err != nil {
		return nil, fmt.Errorf("encode deployment: %w", err)
	}
	newer := takeNewer(max(version, keyVersions[0].since), nil, nil, tree)
	if len(newer) == 0 {
		return whole, nil
	}
	rest, err := json.Marshal(tree)
	if err != nil {
		return nil, fmt.Errorf("encode deployment: %w", err)
	}
	read, err := readAgain(rest)
	if err != nil {
		return nil, err
	}
	for _, w := range newer {
		if !reflect.DeepEqual((&document{value: read}).lookup(w.path), w.value) {
			return nil, &NeedsVersionError{Key: strings.Join(w.path, "."), Version: w.since}
		}
	}
	return rest, nil
}

// versionOfUnknownKeys is the first version whose nodes ignore unknown keys.
const versionOfUnknownKeys = 3

// encodeFor is like Encode, and adds which values are defaults unless nodes would reject that.
func (d *Deployment) encodeFor(version uint32) ([]byte, error) {
	if unset := d.unsetInFlight(); version >= versionOfUnknownKeys && !unset.isEmpty() {
		return d.encode(&unset)
	}
	return d.Encode()
}

// versionOfShorthands introduced syntax that leaves no trace in the encoded deployment.
const versionOfShorthands = 6

// SyntaxAfter returns the first shorthand in a valid file that nodes of a ledger version cannot
// parse, or nil. [Deployment.EncodeFor] checks the other keys.
func SyntaxAfter(version uint32, name string, data []byte) *NeedsVersionError {
	if version >= versionOfShorthands {
		return nil
	}
	d := &document{file: name}
	if d.parse(data); d.root == nil {
		return nil
	}
	for _, key := range []string{variablesKey, baseDirectoryKey, "application"} {
		if d.root.fields[key] != nil {
			return &NeedsVersionError{Key: key, Version: versionOfShorthands}
		}
	}
	for _, section := range []string{"receive_locations", "send_ports"} {
		endpoints := d.root.fields[section]
		if endpoints == nil {
			continue
		}
		for _, endpoint := range endpoints.keys {
			if endpoints.fields[endpoint].fields["host"] == nil {
				return &NeedsVersionError{Key: section + "." + endpoint + " without a host", Version: versionOfShorthands}
			}
		}
	}
	return nil
}

// Is reports whether an encoded deployment, written by any version, equals this one.
func (d *Deployment) Is(encoded []byte) bool {
	stored, err := DecodeDeployment(encoded)
	return err == nil && d.equals(stored)
}

func (d *Deployment) equals(stored *Deployment) bool {
	is, err1 := stored.Encode()
	want, err2 := d.Encode()
	return err1 == nil && err2 == nil && bytes.Equal(is, want)
}

// readAgain decodes an encoded deployment as a node would, including defaults.
func readAgain(data []byte) (tree map[string]any, err error) {
	d, err := DecodeDeployment(data)
	if err != nil {
		return nil, err
	}
	if data, err = d.Encode(); err != nil {
		return nil, err
	}
	return tree, decodeExactly(data, &tree)
}

// newerKey is a key or enum value that a version does not support.
type newerKey struct {
	path  keyPath
	since uint32
	value any
}

// takeNewer removes and returns the keys that a version does not support. section is the path
// with * in place of names and indexes.
func takeNewer(version uint32, path, section keyPath, v any) (newer []newerKey) {
	known := keyVersionsOf(section)
	named := len(known) == 0 && len(keyVersionsOf(section.with("*"))) > 0
	switch v := v.(type) {
	case map[string]any:
		for _, key := range sortedKeys(v) {
			at, below := path.with(key), section.with(key)
			if named {
				below = section.with("*")
			}
			since := known[key]
			if text, ok := v[key].(string); ok {
				since = max(since, keyVersionsOf(below)[text])
			}
			if since > version {
				newer = append(newer, newerKey{at, since, v[key]})
				delete(v, key)
			} else if since > 0 || named {
				newer = append(newer, takeNewer(version, at, below, v[key])...)
			}
		}
	case []any:
		for i, item := range v {
			newer = append(newer, takeNewer(version, path.with(strconv.Itoa(i)), section.with("*"), item)...)
		}
	}
	return newer
}
