package chains

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
)

const (
	// checkEvery is how often open steps are asked for warnings.
	checkEvery = time.Minute
	// firstRetry is the initial delay before steps that failed to open are tried again.
	firstRetry = time.Second
)

// Health is the result of the latest check of one endpoint's steps.
type Health struct {
	Endpoint string
	Receive  bool
	// Opening means that the first check has not finished.
	Opening bool
	// Error describes the steps that cannot be opened, and Since is when that began.
	Error    string
	Since    time.Time
	Warnings []pipeline.Warning
	// Wait is the reason why a location's steps keep a message waiting, and WaitSince is when that began.
	Wait      string
	WaitSince time.Time
}

// Health returns the state of the planned steps that are open or being opened.
func (s *Set) Health() (all []Health) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for fingerprint, c := range s.chains {
		if s.planned[fingerprint] {
			h, longest := c.health, c.waits.longest()
			h.Wait, h.WaitSince = longest.reason, longest.since
			all = append(all, h)
		}
	}
	slices.SortFunc(all, func(a, b Health) int { return cmp.Compare(a.Endpoint, b.Endpoint) })
	return all
}

// monitor opens a chain's steps and collects their warnings until ctx is done.
func (s *Set) monitor(ctx context.Context, c *chain) {
	for failures := 0; ; {
		var warnings []pipeline.Warning
		err := c.invalid
		if err == nil {
			warnings, err = c.Check(ctx)
		}
		if ctx.Err() != nil {
			return
		}
		s.record(c, warnings, err)
		delay := checkEvery
		if err == nil {
			failures = 0
		} else {
			delay = pause.Doubling(firstRetry, checkEvery, failures)
			failures++
		}
		if !pause.For(ctx, delay) {
			return
		}
	}
}

func (s *Set) record(c *chain, warnings []pipeline.Warning, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := &c.health
	h.Opening, h.Warnings = false, warnings
	if err == nil {
		h.Error, h.Since = "", time.Time{}
		return
	}
	if h.Error == "" {
		h.Since = time.Now()
	}
	h.Error = strings.ReplaceAll(mask.Text(err.Error()), "\n", "; ")
	if c.steps.Response {
		h.Error = "response_steps: " + h.Error
	}
}
