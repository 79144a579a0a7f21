package settings

import (
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// Retention has the limits at which a node deletes stored data. Zero selects a default.
type Retention struct {
	History config.HistorySection
	Journal config.JournalSection
}

// RetentionChange is the effect of an edit on one node.
type RetentionChange struct{ Before, After Retention }

// retentionChanges returns the nodes whose limits an edit changes. They can differ, because an unset
// key falls back to each node's file.
func retentionChanges(before storedSettings, after config.ClusterValues) map[string]RetentionChange {
	changes := map[string]RetentionChange{}
	for node, file := range before.files {
		change := RetentionChange{retentionOf(before.values, file), retentionOf(after, file)}
		if change.Before != change.After {
			changes[node] = change
		}
	}
	return changes
}

func retentionOf(cluster config.ClusterValues, file map[string]string) Retention {
	values := config.ClusterValues{}
	for _, key := range config.ClusterKeys() {
		if !strings.HasPrefix(key, "history.") && !strings.HasPrefix(key, "journal.") {
			continue
		}
		switch {
		case cluster[key] != "":
			values[key] = cluster[key]
		case file[key] == "":
		case strings.HasSuffix(key, "_bytes"):
			values[key] = file[key]
		default: // a duration, which is displayed without its quotes
			values[key] = strconv.Quote(file[key])
		}
	}
	node, _ := new(config.Node).WithCluster(values) // usable even with an error
	return Retention{node.History, node.Journal}
}
