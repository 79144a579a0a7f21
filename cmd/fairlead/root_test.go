package main

import (
	"context"
	"errors"
	"net/http/httptrace"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestAReadWaitsWhileTheNodeAnswers(t *testing.T) {
	const pause = 30 * time.Second // the longest that a node works on one read
	for answers, want := range map[int]time.Duration{0: readTimeout, 2: 2*pause + readTimeout, 3: changeTimeout} {
		race.Synctest(t, func(t *testing.T) {
			start := time.Now()
			ctx, cancel := whileAnswering(t.Context(), readTimeout, changeTimeout)
			defer cancel()
			for range answers {
				time.Sleep(pause)
				httptrace.ContextClientTrace(ctx).GotFirstResponseByte()
			}
			<-ctx.Done()
			if got := time.Since(start); got != want || !errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
				t.Errorf("%d answers: ended after %v with %v, want a timeout after %v", answers, got, context.Cause(ctx), want)
			}
		})
	}
}
