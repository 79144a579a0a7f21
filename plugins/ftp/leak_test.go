package main

import (
	"testing"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/plugins/internal/filetest"
)

func TestNoLeaksAfterManyFaults(t *testing.T) {
	start := func(t *testing.T) filetest.Site {
		s := startServer(t, ftpd.Config{})
		return newSite(s.Dir, s.props)
	}
	cutAfter := func(poll int) int { return poll * 7 % 1500 }
	filetest.NoLeaksAfterManyFaults(t, start, cutAfter)
}
