package main

import (
	"fmt"
	"io/fs"
	"sync"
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

// fileTest reports whether a listed file skips the pause.
type fileTest = func(path string, info fs.FileInfo) bool

// alertOnSkippedPause raises an alert when a file first skips a pause that the user has chosen.
// Release 0.6.0 skipped the pause and 0.7.0 applied it, so a deployment may rely on either behavior.
func (p receiveProperties) alertOnSkippedPause(skips fileTest, warn func(code, text string)) fileTest {
	pause := p.MaxWritePause.D()
	if p.ClosedSkipsPause != "" || pause == defaultWritePause || pause <= p.StableFor.D() {
		return skips
	}
	alert := sync.OnceFunc(func() {
		warn("pause-skipped", fmt.Sprintf("closed files do not wait for max_write_pause (%v), so a file that its writer reopens can arrive in pieces; "+
			"in the endpoint, set closed_skips_pause to if_unset to make every file wait, or to always if no writer reopens files", pause))
	})
	return func(path string, info fs.FileInfo) bool {
		skipped := skips(path, info)
		if skipped {
			alert()
		}
		return skipped
	}
}

// declareWritePause keeps the defaults of 0.8 from filling in max_write_pause, so that any value is the user's.
func declareWritePause(s *jsonschema.Schema) {
	s.Properties.Value("max_write_pause").Extras = map[string]any{defaults.Keyword: defaults.Row{"0.8": nil}}
	s.Properties.Value("closed_skips_pause").Extras = map[string]any{defaults.SinceKeyword: "0.8"}
}
