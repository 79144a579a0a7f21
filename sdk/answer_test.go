package sdk

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// answeringSink finds only the message "there".
type answeringSink struct{ fakeSink }

func (*answeringSink) Probe(_ context.Context, m *Message) (Arrival, error) {
	m.ReportAnswer("orders", "sequence 7")
	if m.ID == "there" {
		return Arrived, nil
	}
	return Absent, nil
}

func TestAnswerReachesTheRuntimeWithinItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sink := &answeringSink{fakeSink{send: func(_ context.Context, m *Message) error {
			m.ReportAnswer("a\xff\nb", strings.Repeat("é", 300))
			m.ReportSuperseded("prices.csv")
			return nil
		}}}
		r := newSide(t, Adapter{Send: Sends(func(context.Context, struct{}, Env) (Sink, error) { return sink, nil }, Probes())}, 1, "out")
		r.lease(time.Hour)
		r.send(1)
		synctest.Wait()
		if got := all(r, (*adapterpb.FromAdapter).GetSent)[0]; got.GetAddress() != "a\uFFFD b" || got.GetAnswer() != strings.Repeat("é", 254)+"..." {
			t.Errorf("got %v, want a sanitized address and a truncated answer", got)
		}
		if got := all(r, (*adapterpb.FromAdapter).GetSent)[0]; !got.GetSuperseded() || got.GetReplaced() != "prices.csv" {
			t.Errorf("got %v, want a superseded message", got)
		}
		for i, c := range []struct{ id, address, answer string }{{"there", "orders", "sequence 7"}, {"absent", "", ""}} {
			r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Probe{Probe: &adapterpb.Probe{
				Port: "out", Message: &adapterpb.Message{Id: c.id, Parts: []*adapterpb.Part{{}}},
			}}})
			synctest.Wait()
			if got := all(r, (*adapterpb.FromAdapter).GetProbed)[i]; got.GetAddress() != c.address || got.GetAnswer() != c.answer {
				t.Errorf("got %v, want %+v", got, c)
			}
		}
		r.end()
	})
}
