package config

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestDrillSchedule(t *testing.T) {
	for drill, want := range map[string]string{
		`{cron: "0 3 * * 0", timezone: Europe/Paris, move: true}`: "",
		`{cron: "every night"}`:                                   "hosts.h.drill.cron",
		`{cron: "@daily", timezone: Nowhere}`:                     "hosts.h.drill.timezone",
		`{move: true}`:                                            "cron",
	} {
		_, err := ParseDeployment("app.yaml", []byte("hosts: {h: {clustered: true, drill: "+drill+"}}"), Facts{})
		if want != "" {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: error is %v, want one about %s", drill, err, want)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestAdapterDirsExtendOnlyTheDefault(t *testing.T) {
	beside := t.TempDir()
	for setting, want := range map[string]bool{"": true, ", adapter_dirs: [mine]": false} {
		file := "node: {name: a" + setting + "}\ncluster: {name: c, bootstrap_expect: 1}\n"
		n, err := ParseNode(filepath.Join(t.TempDir(), "node.yaml"), []byte(file), WithAdapterDirs([]string{beside, beside}))
		if err != nil {
			t.Fatal(err)
		}
		if dirs := n.Node.AdapterDirs; (len(dirs) == 2 && dirs[1] == beside) != want {
			t.Errorf("with %q the directories are %v", setting, dirs)
		}
	}
}
