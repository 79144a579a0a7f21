package main

import (
	"testing"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/plugins/internal/filetest"
)

func TestSymptomPartialFileDeliveredDuringWrite(t *testing.T) {
	t.Parallel()
	for name, cfg := range map[string]ftpd.Config{"MLSD": {}, "LIST": {DisableMLSD: true}} {
		t.Run(name, func(t *testing.T) {
			filetest.SlowWriter(t, adapter(), func(t *testing.T) (string, map[string]any) {
				s := startServer(t, cfg)
				return s.Dir, s.props
			})
		})
	}
}
