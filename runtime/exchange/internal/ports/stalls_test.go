package ports

import (
	"context"
	"testing"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// erringLink is a handler that answers every send with err.
type erringLink struct {
	ports *Local
	err   *adapterpb.Error
}

func (l *erringLink) Done() <-chan struct{} { return nil }

func (l *erringLink) Send(_ context.Context, m *adapterpb.ToAdapter) error {
	sent := &adapterpb.Sent{Call: m.GetSend().GetCall(), Error: l.err}
	go l.ports.Handle(l, &adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_Sent{Sent: sent}})
	return nil
}

func TestStalledPorts(t *testing.T) {
	down := &adapterpb.Error{Kind: adapterpb.Error_DISCONNECTED, Text: "timeout"}
	for name, c := range map[string]struct {
		answers []*adapterpb.Error
		after   time.Duration
		want    string
	}{
		"briefly":     {[]*adapterpb.Error{down}, 0, ""},
		"for long":    {[]*adapterpb.Error{down}, stallAfter, "timeout"},
		"idle since":  {[]*adapterpb.Error{down}, stallExpiry, ""},
		"recovered":   {[]*adapterpb.Error{down, nil}, stallAfter, ""},
		"bad message": {[]*adapterpb.Error{{Kind: adapterpb.Error_PERMANENT, Text: "400"}}, stallAfter, ""},
		"throttled":   {[]*adapterpb.Error{{Kind: adapterpb.Error_DISCONNECTED, Throttled: true, Text: "429"}}, stallAfter, ""},
	} {
		ports := NewLocal()
		link := &erringLink{ports: ports}
		ports.Attach(link, "out", Limits{})
		for _, link.err = range c.answers {
			ports.Call(t.Context(), Request{Port: "out", Message: &Message{Id: "m"}})
		}
		if got := ports.Stalled(time.Now().Add(c.after))["out"]; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		ports.Detach(link)
		if got := ports.Stalled(time.Now().Add(c.after)); len(got) > 0 {
			t.Errorf("%s: got %v after the handler has exited", name, got)
		}
	}
}
