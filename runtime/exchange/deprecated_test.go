package exchange

import (
	"context"
	"errors"
	"log/slog"
	"testing"
)

type failingDelivery struct {
	Delivering
	err error
}

func (d failingDelivery) Deliver(context.Context, Tenure, string, *Message) error { return d.err }

func TestDeprecatedDeliveryFieldDelivers(t *testing.T) {
	want := errors.New("called")
	e := New(Config{Delivery: failingDelivery{err: want}, Log: slog.New(slog.DiscardHandler)})
	defer e.Close()
	if _, err := e.cfg.Caller.Call(t.Context(), Tenure{}, Request{Port: "out", Message: &Message{}}); !errors.Is(err, want) {
		t.Errorf("Call returned %v, want %v", err, want)
	}
}
