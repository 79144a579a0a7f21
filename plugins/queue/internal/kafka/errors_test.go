package kafka

import (
	"fmt"
	"io"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestProduceErrorsAreClassified(t *testing.T) {
	type class struct{ refusal, badRecord, unavailable bool }
	for cause, want := range map[error]class{
		kerr.TopicAuthorizationFailed:     {refusal: true},
		kerr.PolicyViolation:              {refusal: true},
		kerr.NotEnoughReplicas:            {refusal: true, unavailable: true},
		kerr.NotEnoughReplicasAfterAppend: {unavailable: true}, // the leader has stored the record
		kerr.RequestTimedOut:              {unavailable: true},
		io.EOF:                            {unavailable: true},
		kerr.MessageTooLarge:              {badRecord: true},
		kerr.InvalidTimestamp:             {badRecord: true},
		kerr.CorruptMessage:               {},
	} {
		err := withRemedy(fmt.Errorf("produce: %w", cause))
		got := class{refusal: isRefusal(err), badRecord: isBadRecord(err), unavailable: isUnavailable(err)}
		if got != want {
			t.Errorf("%v: got %+v, want %+v", cause, got, want)
		}
	}
}
