package main

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/filetest"
)

func TestNoLeaksAfterManyFaults(t *testing.T) {
	start := func(t *testing.T) filetest.Site {
		s := startServer(t)
		return newSite(s.Dir, s.props)
	}
	cutAfter := func(poll int) int { return poll * 2741 % 6000 } // alternate early and late cuts
	filetest.NoLeaksAfterManyFaults(t, start, cutAfter)
}
