package sdk

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func namesOf(dropped []*adapterpb.Dropped) (names string) {
	for _, d := range dropped {
		names += d.GetName() + ";"
	}
	return names
}

func TestDroppedPartsReachTheRuntime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := listing()
		f.list = func(context.Context) ([]Item, error) {
			return []Item{{Key: "a", Dropped: []Dropped{{Name: "listed"}}}}, nil
		}
		f.open = func(context.Context, Item) (*Content, error) {
			c := Body(io.NopCloser(strings.NewReader("x")))
			c.Close = func() error { c.Dropped = append(c.Dropped, Dropped{Name: "read\n"}); return nil }
			return c, nil
		}
		r := newSide(t, f.adapter(), 1, "in")
		r.lease(time.Hour)
		r.take("a")
		if got := namesOf(all(r, (*adapterpb.FromAdapter).GetContent)[0].GetDropped()); got != "listed;read;" {
			t.Errorf("the source dropped %q", got)
		}
		r.end()

		sink := &fakeSink{send: func(_ context.Context, m *Message) error { m.ReportDropped("header", "too long"); return nil }}
		r = newSide(t, sink.adapter(), 1, "out")
		r.lease(time.Hour)
		r.send(1)
		synctest.Wait()
		if got := namesOf(all(r, (*adapterpb.FromAdapter).GetSent)[0].GetDropped()); got != "header;" {
			t.Errorf("the sink dropped %q", got)
		}
		r.end()
	})
}
