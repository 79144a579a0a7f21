package ports

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
)

func TestResponseThatComesAfterItsCallerLeftIsRemoved(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		space, err := spool.Open(t.TempDir(), 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		p, l, room := NewLocal(), &mute{done: make(chan struct{})}, space.Scratch()
		p.Attach(l, "out", Limits{})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := p.Call(ctx, Request{Port: "out", Message: &Message{Id: "m"}, ResponseRoom: room}); !errors.Is(err, ErrInterrupted) {
			t.Fatalf("got %v, want an interrupted call", err)
		}
		room.Free()
		if err := os.Mkdir(l.last.GetSend().GetResponseDir(), 0o700); err != nil {
			t.Fatal(err)
		}
		l.confirm(p)
		p.Wait()
		if _, err := os.Stat(room.Dir()); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the response is still in the spool: %v", err)
		}
	})
}
