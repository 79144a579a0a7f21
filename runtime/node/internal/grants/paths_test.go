//go:build unix

package grants

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestConfinementCoversEveryPath(t *testing.T) {
	own, foreign := t.TempDir(), t.TempDir()
	link := filepath.Join(own, "link")
	if err := os.Symlink(foreign, link); err != nil {
		t.Fatal(err)
	}
	t.Setenv("OWN_DIRECTORY", own)
	const schema = `{"properties": {"directory": {"x-fairlead-local-path": true}, "oauth": {"properties": {"token_file": {}}}, "ca_file": {}}}`
	type settings = map[string]any
	granted := Set{"directory:" + own}
	for name, c := range map[string]struct {
		granted  Set
		settings settings
		refused  bool
	}{
		"own directory":          {granted, settings{"directory": own + "/in", "move_to": "archive"}, false},
		"directory":              {granted, settings{"directory": link}, true},
		"placeholder":            {granted, settings{"directory": link + "/{{now:2006}}"}, true},
		"relative archive":       {granted, settings{"directory": own, "move_to": "link/{{now:2006}}"}, true},
		"absolute archive":       {granted, settings{"directory": own, "move_to": link}, true},
		"CA file":                {granted, settings{"ca_file": link + "/ca.pem"}, true},
		"nested property":        {granted, settings{"oauth": settings{"token_file": link + "/token"}}, true},
		"file reference":         {granted, settings{"password": "${file:" + link + "/password}"}, true},
		"SQLite":                 {granted, settings{"driver": "sqlite", "database": link + "/pay.db"}, true},
		"grant with a reference": {Set{"directory:${env:OWN_DIRECTORY}"}, settings{"directory": "${env:OWN_DIRECTORY}", "move_to": "link"}, true},
		"granted target":         {Set{granted[0], "directory:" + foreign}, settings{"directory": link}, false},
		"granted file":           {Set{granted[0], "file:" + link + "/ca.pem"}, settings{"ca_file": link + "/ca.pem"}, false},
		"all directories":        {Set{granted[0], "directory:*"}, settings{"directory": link}, false},
		"no grants":              {nil, settings{"directory": link}, false},
	} {
		_, err := c.granted.Confinement([]byte(schema), c.settings).Check(t.Context(), config.Resolver{})
		if (err != nil) != c.refused || err != nil && !strings.Contains(err.Error(), "/link leads to") {
			t.Errorf("%s: got %v, want refused = %v", name, err, c.refused)
		}
	}
}
