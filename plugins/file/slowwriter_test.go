package main

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/filetest"
)

func TestSymptomPartialFileDeliveredDuringWrite(t *testing.T) {
	filetest.SlowWriter(t, adapter(), func(t *testing.T) (string, map[string]any) {
		dir := t.TempDir()
		return dir, map[string]any{"directory": dir}
	})
}
