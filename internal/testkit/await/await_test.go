package await

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

func TestPollEndsAtSuccessTimeoutOrCancellation(t *testing.T) {
	for name, c := range map[string]struct {
		success, timeout, cancel time.Duration
		want                     error
	}{
		"success":      {time.Second, time.Hour, time.Hour, nil},
		"timeout":      {time.Hour, time.Second, time.Hour, io.EOF},
		"cancellation": {time.Hour, time.Hour, time.Second, io.EOF},
	} {
		race.Synctest(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.cancel)
			defer cancel()
			start := time.Now()
			err := Poll(ctx, c.timeout, func() error {
				if time.Since(start) < c.success {
					return io.EOF
				}
				return nil
			})
			if took := time.Since(start); !errors.Is(err, c.want) || took.Truncate(100*time.Millisecond) != time.Second {
				t.Errorf("%s: got %v after %v, want %v after a second", name, err, took, c.want)
			}
		})
	}
}
