package main

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestDeployWaitsForStartingNode(t *testing.T) {
	unreachable := fmt.Errorf("%w: no such file", api.ErrUnreachable)
	refused := errors.New("refused")
	for name, tt := range map[string]struct {
		answerAfter time.Duration
		answer      error
		want        error
	}{
		"starts after a second": {time.Second, nil, nil},
		"starts slowly":         {20 * time.Second, nil, nil},
		"running and refuses":   {0, refused, refused},
		"never starts":          {time.Hour, nil, api.ErrUnreachable},
	} {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				began := time.Now()
				err := retryUnreachable(t.Context(), func() error {
					if time.Since(began) < tt.answerAfter {
						return unreachable
					}
					return tt.answer
				})
				if !errors.Is(err, tt.want) {
					t.Errorf("got %v, want %v", err, tt.want)
				}
				if took := time.Since(began); took > nodeStartTimeout+nodeStartRetry {
					t.Errorf("it took %v", took)
				}
			})
		})
	}
}
