package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// words are the keys of a deployment, section by section, and the values of those keys
// that take one of a few, with the version of the ledger's state machine that
// brought them. Nodes of the first version refuse a deployment with other keys and run
// nothing, so none is written while a cluster may have such nodes. The default of a new
// key has to be what nodes did before there was one.
//
// A * stands for any name or index. What is below endpoint belongs to the adapters.
var words = []newWords{
	{2, "", "hosts receive_locations send_ports routes adapters"},
	{2, "hosts.*", "clustered group possible_owners preferred_owners failback restart failover anti_affinity standby drain_timeout"},
	{3, "hosts.*", "limits"},
	{3, "hosts.*.limits", "memory"},
	{5, "hosts.*", "drill"},
	{5, "hosts.*.drill", "cron timezone move"},
	{2, "hosts.*.failback", "never immediate window timezone"},
	{2, "hosts.*.restart", "max within"},
	{2, "hosts.*.failover", "max within retry_after"},
	{2, "hosts.*.anti_affinity.*", "group hard"},
	{2, "hosts.*.standby", "cold warm"},
	{2, "receive_locations.*", "host adapter endpoint schedule to max_in_flight enabled ordered order_by on_failure delivery track"},
	{3, "receive_locations.*", "source was attention_after expect keep claims"},
	{3, "receive_locations.*.expect.*", "name at_least by since every between days holidays timezone"},
	{3, "receive_locations.*.keep", "suspended cluster"},
	{2, "receive_locations.*.schedule", "every cron window max_items max_bytes timezone"},
	{2, "receive_locations.*.on_failure", "suspend hold"},
	{2, "receive_locations.*.delivery", "exactly-once at-least-once"},
	{2, "receive_locations.*.track", "none headers content"},
	{2, "routes.*", "name when to"},
	{2, "send_ports.*", "host adapter endpoint retry in_doubt max_in_flight ordered backup rate window timezone"},
	{3, "send_ports.*", "claim_check"},
	{5, "send_ports.*", "backup_after"},
	{3, "send_ports.*.claim_check", "port above"},
	{2, "send_ports.*.retry", "attempts interval backoff jitter"},
	{2, "send_ports.*.in_doubt", "resend suspend"},
	{2, "adapters.*", "sha256"},
}

type newWords struct {
	since          uint32
	section, names string
}

// wordsOf returns the words of a section with their versions; none if it has no words.
func wordsOf(section keyPath) map[string]uint32 {
	found, name := map[string]uint32{}, strings.Join(section, ".")
	for _, w := range words {
		if w.section == name {
			for _, word := range strings.Fields(w.names) {
				found[word] = w.since
			}
		}
	}
	return found
}

// NeedsVersionError says that nodes of an earlier version would not carry out a deployment.
type NeedsVersionError struct {
	// Key is the path of a key in the deployment, such as receive_locations.orders.source.
	Key string
	// Version is the first version of the ledger's state machine with the key or its value.
	Version uint32
}

func (e *NeedsVersionError) Error() string {
	return fmt.Sprintf("%s needs version %d of the ledger", e.Key, e.Version)
}

// EncodeFor writes the deployment for nodes that may know no later version of the ledger's
// state machine than the given one. A newer key is left out if it has its default; else
// the error is of type [*NeedsVersionError].
func (d *Deployment) EncodeFor(version uint32) ([]byte, error) {
	whole, err := d.Encode()
	if err != nil {
		return nil, err
	}
	var tree any
	if err := decodeExactly(whole, &tree); err != nil {
		return nil, fmt.Errorf("encode deployment: %w", err)
	}
	newer := takeNewer(max(version, words[0].since), nil, nil, tree)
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

// Is reports whether an encoded deployment, written by any version, equals this one.
func (d *Deployment) Is(encoded []byte) bool {
	stored, err := DecodeDeployment(encoded)
	if err != nil {
		return false
	}
	is, err1 := stored.Encode()
	want, err2 := d.Encode()
	return err1 == nil && err2 == nil && bytes.Equal(is, want)
}

// readAgain returns what nodes make of an encoded deployment, defaults included.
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

// newerWord is a key, or the value of one, that a version does not know.
type newerWord struct {
	path  keyPath
	since uint32
	value any
}

// takeNewer takes the words that a version does not know out of an encoded deployment.
// The section is the path with * for names and indexes.
func takeNewer(version uint32, path, section keyPath, v any) (newer []newerWord) {
	known := wordsOf(section)
	named := len(known) == 0 && len(wordsOf(section.with("*"))) > 0
	switch v := v.(type) {
	case map[string]any:
		for _, key := range sortedKeys(v) {
			at, below := path.with(key), section.with(key)
			if named {
				below = section.with("*")
			}
			since := known[key]
			if text, ok := v[key].(string); ok {
				since = max(since, wordsOf(below)[text])
			}
			if since > version {
				newer = append(newer, newerWord{at, since, v[key]})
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
