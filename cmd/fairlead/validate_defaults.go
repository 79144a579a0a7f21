package main

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/internal/authoring/preview"
	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// otherDefaults has what the other versions of the defaults would set in a file that names none.
type otherDefaults struct {
	Safer []preview.Setting `json:"safer_defaults,omitempty"`
	Older []preview.Setting `json:"older_defaults,omitempty"`
}

func (v *validator) otherDefaults(d *config.Deployment) (other otherDefaults, err error) {
	if d.Defaults != "" {
		return other, nil
	}
	if other.Safer, err = preview.Settings(d, v.installed.facts, defaults.Latest); err != nil {
		return other, err
	}
	other.Older, err = preview.Settings(d, v.installed.facts, defaults.Oldest)
	return other, err
}

// noteOtherDefaults writes to standard error, because scripts read the findings and the verdict.
func (c *cli) noteOtherDefaults(r fileResult) {
	if len(r.Safer) > 0 {
		c.warnf("%s: note: add the line %s to get these safer settings:", r.File, defaults.Line)
	}
	for _, s := range r.Safer {
		c.warnf("  %s", describeSetting(s))
	}
	for _, s := range r.Older {
		c.warnf("%s: warning: if this application was upgraded directly from 0.4.0, it keeps %s; once the upgrade is finished, add defaults: %q so that tests and new clusters match, or name a later version",
			r.File, describeSetting(s), defaults.Oldest)
	}
}

func describeSetting(s preview.Setting) string {
	const maxNamed = 3
	endpoints := strings.Join(s.Endpoints[:min(len(s.Endpoints), maxNamed)], ", ")
	if more := len(s.Endpoints) - maxNamed; more > 0 {
		endpoints += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("%s: %v (%s)", s.Key, s.Value, endpoints)
}
