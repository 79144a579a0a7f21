package main

import (
	"io/fs"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestSkippingAChosenPauseRaisesOneAlert(t *testing.T) {
	for _, c := range []struct {
		properties string
		skips      bool
		alerts     int
	}{
		{`"max_write_pause": "45s"`, true, 1},
		{`"max_write_pause": "45s"`, false, 0},
		{`"max_write_pause": "45s", "closed_skips_pause": "always"`, true, 0},
		{`"max_write_pause": "30s"`, true, 0},
		{`"max_write_pause": "2s"`, true, 0},
	} {
		p, err := sdk.DecodeProperties[receiveProperties]([]byte(`{"directory": "/in", ` + c.properties + "}"))
		if err != nil {
			t.Fatal(err)
		}
		alerts := 0
		skips := p.alertOnSkippedPause(func(string, fs.FileInfo) bool { return c.skips }, func(_, _ string) { alerts++ })
		if skips("a", nil) != c.skips || skips("b", nil) != c.skips || alerts != c.alerts {
			t.Errorf("%+v: got %d alerts, or another wait", c, alerts)
		}
	}
}
