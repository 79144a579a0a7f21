package config

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// Pins holds the allowed binaries of a deployment's pinned adapters, by adapter name.
type Pins = map[string]AdapterPin

// PinsIn returns the well-formed pins of a deployment file, without validating the file. They
// select the adapters to validate it with.
func PinsIn(name string, source []byte) Pins {
	if !bytes.Contains(source, []byte("sha256")) {
		return nil
	}
	d := readExpanded(name, source)
	if d.root == nil {
		return nil
	}
	plain, _ := d.root.plain().(map[string]any)
	section := object(plain, "adapters")
	pins := Pins{}
	for adapter := range section {
		written, _ := object(section, adapter)["sha256"].([]any)
		var sums []string
		for _, item := range written {
			if sum, _ := item.(string); checksum.MatchString(sum) {
				sums = append(sums, strings.ToLower(sum))
			}
		}
		if len(sums) > 0 && validName.MatchString(adapter) {
			pins[adapter] = AdapterPin{SHA256: sums}
		}
	}
	return pins
}

// DecodePins returns the pins of an encoded deployment. It is much cheaper than [DecodeDeployment].
func DecodePins(data []byte) Pins {
	var d struct {
		Adapters Pins `json:"adapters"`
	}
	if bytes.Contains(data, []byte(`"adapters"`)) {
		_ = json.Unmarshal(data, &d) // DecodeDeployment reports invalid data
	}
	return d.Adapters
}

// HostsByAdapter returns the sorted hosts that need each adapter for their endpoints or steps.
func (d *Deployment) HostsByAdapter() map[string][]string {
	hosts := map[string][]string{}
	needs := d.needs()
	for _, host := range sortedKeys(needs) {
		slices.Sort(needs[host])
		for _, adapter := range slices.Compact(needs[host]) {
			hosts[adapter] = append(hosts[adapter], host)
		}
	}
	return hosts
}
