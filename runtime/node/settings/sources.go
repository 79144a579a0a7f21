package settings

import (
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// FileSettings returns the node file's values for cluster-wide keys, with secrets hidden.
func (s *Settings) FileSettings() map[string]string {
	return s.file.FileValues().Display()
}

// listValues lists each key's value in the cluster, followed by its values in the node files.
func listValues(cluster config.ClusterValues, files map[string]map[string]string) []api.Setting {
	list, shown := []api.Setting{}, cluster.Display()
	for _, key := range config.ClusterKeys() {
		first := len(list)
		if value, ok := shown[key]; ok {
			list = append(list, api.Setting{Key: key, Value: value, Source: api.SourceCluster})
		}
		for _, node := range slices.Sorted(maps.Keys(files)) {
			value, ok := files[node][key]
			if !ok {
				continue
			}
			i := slices.IndexFunc(list[first:], func(v api.Setting) bool { return v.Source == api.SourceNodeFile && v.Value == value })
			if i < 0 {
				i = len(list) - first
				overridden := cluster.Overrides(key) && (key != config.KeyHTTPAccess || value == config.HTTPOpen)
				list = append(list, api.Setting{Key: key, Value: value, Source: api.SourceNodeFile, Overridden: overridden})
			}
			list[first+i].Nodes = append(list[first+i].Nodes, node)
		}
	}
	return list
}
