package settings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// editWarnings reports the consequences of an edit that the operator may not expect. Each is true both
// before and after the edit is applied.
func editWarnings(before storedSettings, after config.ClusterValues) (warnings []string) {
	opened := before.nodesWhere(func(file map[string]string) bool {
		return !allowsAnonymous(before.values, file) && allowsAnonymous(after, file)
	})
	if len(opened) > 0 {
		warnings = append(warnings, "This change turns off authentication for the HTTP API of "+strings.Join(opened, ", ")+
			". To require it, run `fairlead cluster set listen.http_access=token`")
	}
	for _, key := range config.CredentialKeys() {
		if value := after[key]; value != "" && value != before.values[key] && !strings.Contains(value, "${") {
			warnings = append(warnings, fmt.Sprintf("The value of %s is stored unencrypted on every node. To encrypt it, run `fairlead secret set NAME` and set %s='${secret:NAME}'", key, key))
		}
	}
	for _, section := range []string{"notify", "sign_in"} {
		if keys, nodes := displacedKeys(before, after, section); len(keys) > 0 {
			warnings = append(warnings, fmt.Sprintf("The cluster's %s settings replace that whole section in the node files of %s, which turns off %s. To keep them, set them for the cluster too",
				section, strings.Join(nodes, ", "), strings.Join(keys, ", ")))
		}
	}
	silenced := before.nodesWhere(func(file map[string]string) bool { return notifies(before.values, file) && !notifies(after, file) })
	if len(silenced) > 0 {
		warnings = append(warnings, "This change leaves "+strings.Join(silenced, ", ")+" without a destination for the cluster's alerts")
	}
	return warnings
}

func allowsAnonymous(cluster config.ClusterValues, file map[string]string) bool {
	node := config.Node{Listen: config.ListenSection{HTTPAccess: file[config.KeyHTTPAccess]}}
	effective, _ := node.WithCluster(cluster) // usable even with an error
	return !effective.RequiresAuthentication()
}

func notifies(cluster config.ClusterValues, file map[string]string) bool {
	return cluster.HasSection("notify") || file["notify.url"] != "" || file["notify.smtp"] != ""
}

// displacedKeys returns the keys of a section in the node files that an edit overrides without giving
// them a new value, and the nodes that have them.
func displacedKeys(before storedSettings, after config.ClusterValues, section string) (keys, nodes []string) {
	found := map[string]bool{}
	for _, node := range slices.Sorted(maps.Keys(before.files)) {
		for key := range before.files[node] {
			isOverridden := after.Overrides(key) && !before.values.Overrides(key)
			if strings.HasPrefix(key, section+".") && isOverridden && after[key] == "" {
				found[key] = true
				nodes = append(nodes, node)
			}
		}
	}
	return slices.Sorted(maps.Keys(found)), slices.Compact(nodes)
}
