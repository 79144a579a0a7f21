package main

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// coverageCheck reports what an answer from the history lacks.
type coverageCheck struct {
	c *cli
	// required makes an incomplete answer an error.
	required bool
}

func (k *coverageCheck) addFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&k.required, "require-complete", false, "fail with status 1 unless the history covers the whole selection")
}

// check warns about each gap in the answer to a filter. coverage is nil if the node has reported none.
func (k coverageCheck) check(f api.MessageFilter, coverage *apitypes.Coverage) error {
	if coverage == nil {
		if matcher, err := f.Matcher(); k.required && err == nil && matcher.Filter.History {
			return errors.New("the node does not report what its history covers; upgrade it, or omit --require-complete")
		}
		return nil
	}
	for _, gap := range coverage.Gaps {
		k.c.warnf("warning: the answer is incomplete: %s", sanitize(gap))
	}
	if k.required && !coverage.Complete {
		return errors.New("the history does not cover the whole selection; choose another period, or omit --require-complete")
	}
	return nil
}
