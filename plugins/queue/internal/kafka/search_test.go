package kafka_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/queuetest"
	"github.com/fairlead-io/fairlead/sdk"
)

// expiring is a context whose deadline passes when it is canceled.
type expiring struct{ context.Context }

// Value hides the canceled context from derived ones, which would take their error from it.
func (expiring) Value(any) any { return nil }

func (c expiring) Err() error {
	if c.Context.Err() != nil {
		return context.DeadlineExceeded
	}
	return nil
}

func TestKafkaProbeThatRunsOutOfTimeContinuesAtTheNextAttempt(t *testing.T) {
	t.Parallel()
	k := queuetest.NewKafka(t, 1, "orders")
	s := queuetest.OpenSink(t, k.Properties(map[string]any{"compression": "none"}))
	defer s.Close()
	var sent []*sdk.Message
	for range 6 { // a fetch has room for only one of them
		m := queuetest.Message(queuetest.NewID(t), strings.Repeat("x", 700<<10))
		if err := s.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		sent = append(sent, m)
	}

	ctx, expire := context.WithCancel(t.Context())
	defer expire()
	const stallAt = 3
	var isStalled atomic.Bool
	var fetchesOfFirst atomic.Int32
	isStalled.Store(true)
	k.ControlKey(int16(kmsg.Fetch), func(request kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		for _, topic := range request.(*kmsg.FetchRequest).Topics {
			for _, p := range topic.Partitions {
				if p.FetchOffset == 0 {
					fetchesOfFirst.Add(1)
				}
				if p.FetchOffset >= stallAt && isStalled.Load() {
					expire()
					return nil, nil, true // no response
				}
			}
		}
		return nil, nil, false
	})
	prober := s.(sdk.Prober)
	if answer, err := prober.Probe(expiring{ctx}, sent[5]); !sdk.IsDisconnected(err) {
		t.Fatalf("got %v, %v, want an error after which the runtime probes again", answer, err)
	}

	isStalled.Store(false)
	unsent := queuetest.Message(queuetest.NewID(t), "order")
	for m, want := range map[*sdk.Message]sdk.Arrival{sent[0]: sdk.Arrived, sent[5]: sdk.Arrived, unsent: sdk.Unknown} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		answer, err := prober.Probe(ctx, m)
		cancel()
		if answer != want || err != nil {
			t.Errorf("got %v, %v, want %v", answer, err, want)
		}
	}
	if n := fetchesOfFirst.Load(); n != 1 {
		t.Errorf("the first record was fetched %d times", n)
	}
}
