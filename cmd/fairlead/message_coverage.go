package main

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// coverageCheck reports what an answer from the history lacks.
type coverageCheck struct {
	c *cli
	// required makes an incomplete answer an error.
	required bool
	// detailed is the value of --coverage. It is nil if the command lacks that flag.
	detailed *bool
}

func (k *coverageCheck) addFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&k.required, "require-complete", false, "fail with status 1 unless the answer covers the whole selection")
	k.detailed = cmd.Flags().Bool("coverage", false, "print every gap and note about what the answer covers, on standard error")
}

// check warns about the gaps in the answer to a filter. coverage is nil if the node has reported none.
func (k coverageCheck) check(f api.MessageFilter, coverage *apitypes.Coverage) error {
	if coverage == nil {
		if matcher, err := f.Matcher(); k.required && err == nil && matcher.Filter.History {
			return errors.New("the node does not report what its history covers; upgrade it, or omit --require-complete")
		}
		return nil
	}
	k.report(coverage)
	if k.required && f.Until.After(time.Now()) {
		k.c.warnf("warning: the period has not ended, so the answer covers it only until now")
	}
	if k.required && !coverage.Complete {
		return errors.New("the answer does not cover the whole selection; choose another period, or omit --require-complete")
	}
	return nil
}

// report prints one line about an incomplete answer, or all details on request.
func (k coverageCheck) report(coverage *apitypes.Coverage) {
	const warning = "warning: the answer is incomplete: "
	gaps := coverage.Gaps
	switch {
	case k.detailed != nil && *k.detailed:
		if coverage.Complete {
			k.c.warnf("the answer is complete")
		}
		for _, gap := range gaps {
			k.c.warnf(warning+"%s", sanitize(gap))
		}
		for _, note := range coverage.Notes {
			k.c.warnf("note: %s", sanitize(note))
		}
	case k.detailed != nil && len(gaps) > 1:
		k.c.warnf(warning+"%s (and %d more; add --coverage for details)", sanitize(gaps[0]), len(gaps)-1)
	case len(gaps) > 0:
		k.c.warnf(warning+"%s", sanitize(coverage.Summary()))
	}
}
