package sdk

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestWriteWaitsForItsPredecessor(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var o writeOrder
		first := &adapterpb.Message{Id: "1", Staging: &adapterpb.Staging{InSequence: true}}
		second := &adapterpb.Message{Id: "2", Staging: &adapterpb.Staging{InSequence: true, After: "1"}}
		if err := o.await(t.Context(), second); !IsBusy(err) {
			t.Errorf("without a predecessor: %v, want busy", err)
		}
		began := time.Now()
		time.AfterFunc(time.Millisecond, func() { time.AfterFunc(time.Minute, o.begin(first)) })
		if err := o.await(t.Context(), second); err != nil || time.Since(began) < time.Minute {
			t.Errorf("after %v: %v, want to wait until the overtaken write has ended", time.Since(began), err)
		}
	})
}
