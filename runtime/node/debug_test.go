package node

import (
	"log/slog"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node/processes"
)

func TestOnlyAStandaloneNodeAllowsDebugging(t *testing.T) {
	for _, standalone := range []bool{false, true} {
		file, err := config.LoadNode("", config.WithOverrides(map[string]any{"node.name": "a", "cluster.standalone": standalone}))
		if err != nil {
			t.Fatal(err)
		}
		_, err = New(Config{File: file, Log: slog.New(slog.DiscardHandler), Debug: processes.Debug{Adapter: "erp"}})
		if (err == nil) != standalone {
			t.Errorf("with standalone=%t, got %v", standalone, err)
		}
	}
}
