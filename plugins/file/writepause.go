package main

import (
	"time"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
)

// defaultWritePause is the wait for a file whose writer cannot be seen, since the defaults of 0.6.
const defaultWritePause = 30 * time.Second

// writePause returns the effective max_write_pause, and whether a closed file skips it.
func (p receiveProperties) writePause() (pause time.Duration, closedSkips bool) {
	pause = p.MaxWritePause.D()
	switch p.ClosedSkipsPause {
	case "at_30s":
		return pause, pause == defaultWritePause
	case "if_unset":
		if p.WritePauseUnset {
			return defaultWritePause, true
		}
		return pause, false
	}
	return pause, true
}

// declareWritePause keeps the defaults of 0.8 from filling in max_write_pause, so that any value is the user's.
func declareWritePause(s *jsonschema.Schema) {
	s.Properties.Value("max_write_pause").Extras = map[string]any{defaults.Keyword: defaults.Row{"0.8": nil}}
	s.Properties.Value("closed_skips_pause").Extras = map[string]any{defaults.SinceKeyword: "0.8"}
}
