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
	if e.cfg.Deliverer.StartSend("out", &Message{}, nil) {
		t.Error("StartSend accepted a message that only Deliver can send")
	}
	if err := e.cfg.Deliverer.Deliver(t.Context(), Tenure{}, "out", &Message{}); !errors.Is(err, want) {
		t.Errorf("Deliver returned %v, want %v", err, want)
	}
}
