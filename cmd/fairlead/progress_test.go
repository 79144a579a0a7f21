package main

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestProgress(t *testing.T) {
	for name, tt := range map[string]struct {
		output string
		takes  time.Duration
		want   string
	}{
		"fast": {"table", 1900 * time.Millisecond, "result"},
		"slow": {"table", 2100 * time.Millisecond, eraseLine + "Working (2s)" + eraseLine + "result"},
		"JSON": {"json", time.Minute, "result"},
		"YAML": {"yaml", time.Minute, "result"},
	} {
		race.Synctest(t, func(t *testing.T) {
			var screen strings.Builder
			c := &cli{output: tt.output, env: environment{out: &screen, err: &screen, progressAfter: 2 * time.Second}}
			c.startProgress(t.Context(), "Working", nil)
			<-time.After(tt.takes)
			must(c.write([]byte("result")))
			if screen.String() != tt.want {
				t.Errorf("%s: got %q, want %q", name, screen.String(), tt.want)
			}
		})
	}
}
