//go:build linux

package regression

import (
	"fmt"
	"hash/crc32"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// combine returns one deployment for many runs, so that the node has fewer groups and processes.
// Each name gets its run's ID as a prefix. Hosts with equal settings become one, and share their
// adapter processes.
func combine(t *testing.T, runs []*run) api.DeployRequest {
	t.Helper()
	all := object{"hosts": object{}, "receive_locations": object{}, "send_ports": object{}}
	files := api.StepFiles{}
	for _, r := range runs {
		d := parse(t, format(t, r.deployment))
		shareHosts(t, d)
		prefixNames(d, r.id+"-")
		for _, step := range steps(d) {
			listed := slices.Clone(list(step, "files"))
			replaceStrings(step, func(s string) string {
				if !slices.Contains(listed, any(s)) {
					return s
				}
				files[r.id+"/"+s] = []byte(r.ConfigFiles[s])
				return r.id + "/" + s
			})
		}
		if routes := list(d, "routes"); routes != nil {
			d["routes"] = append(list(all, "routes"), routes...)
		}
		merge(all, d)
	}
	return api.DeployRequest{Name: "cases.yaml", Source: format(t, all), Files: files.OrNil()}
}

// asApplication returns the deployment of a run that cannot be combined with others.
func (r *run) asApplication(t *testing.T) api.DeployRequest {
	t.Helper()
	files := api.StepFiles{}
	for _, step := range steps(r.deployment) {
		for _, name := range list(step, "files") {
			files[name.(string)] = []byte(r.ConfigFiles[name.(string)])
		}
	}
	return api.DeployRequest{Source: format(t, r.deployment), Files: files.OrNil()}
}

// shareHosts names each host after its settings.
func shareHosts(t *testing.T, d object) {
	t.Helper()
	hosts := object{}
	for _, e := range endpoints(d) {
		if settings := child(d, "hosts", text(e, "host")); settings != nil {
			name := fmt.Sprintf("host-%08x", crc32.ChecksumIEEE([]byte(format(t, settings))))
			hosts[name] = settings
			e["host"] = name
		}
	}
	d["hosts"] = hosts
}

// locationTest matches a route's comparison with a location, up to the start of the name.
var locationTest = regexp.MustCompile(`\blocation [=!]= "`)

// prefixNames renames the locations, ports and routes, and limits the routes to these locations.
func prefixNames(d object, prefix string) {
	addPrefix := func(o object, keys ...string) {
		for _, key := range keys {
			if o[key] != nil {
				o[key] = replaceStrings(o[key], func(name string) string { return prefix + name })
			}
		}
	}
	for _, e := range endpoints(d) {
		addPrefix(e, "to", "failed_to", "backup", "reply_from", "response_to", "claims")
	}
	for _, section := range []string{"receive_locations", "send_ports"} {
		renamed := object{}
		for name, settings := range child(d, section) {
			renamed[prefix+name] = settings
		}
		d[section] = renamed
	}
	var ownLocations []string
	for _, name := range slices.Sorted(maps.Keys(child(d, "receive_locations"))) {
		ownLocations = append(ownLocations, fmt.Sprintf("location == %q", name))
	}
	for _, item := range list(d, "routes") {
		route := item.(object)
		addPrefix(route, "name", "to")
		conditions := []string{"(" + strings.Join(ownLocations, " || ") + ")"}
		if when := text(route, "when"); when != "" {
			conditions = append(conditions, "("+locationTest.ReplaceAllString(when, "${0}"+prefix)+")")
		}
		route["when"] = strings.Join(conditions, " && ")
	}
}

// adaptersOf returns the adapters that a deployment needs, possibly with repeats.
func adaptersOf(d object) (names []string) {
	for _, e := range endpoints(d) {
		names = append(names, text(e, "adapter"))
		if e["steps"] != nil || e["response_steps"] != nil {
			names = append(names, "steps")
		}
		if e["keep"] == "cluster" {
			names = append(names, "queue")
		}
		if e["batch"] != nil {
			names = append(names, "fairlead-batch", "queue")
		}
	}
	return names
}
