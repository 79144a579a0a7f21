package view

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// waitsPeer is a connection to a node at which every message waits.
type waitsPeer struct {
	grpc.ClientConnInterface
	name  string
	calls int
}

func (p *waitsPeer) Invoke(ctx context.Context, _ string, request, reply any, _ ...grpc.CallOption) (err error) {
	p.calls++
	switch p.name {
	case "frozen":
		<-ctx.Done()
		return ctx.Err()
	case "old":
		return status.Error(codes.Unimplemented, "unknown service")
	}
	waits := map[string][]apitypes.Wait{}
	for _, ref := range request.(*peerpb.WaitsRequest).GetMessages() {
		waits[ref.GetId()] = []apitypes.Wait{{Port: "erp"}}
	}
	reply.(*peerpb.WaitsReply).Json, err = json.Marshal(waits)
	return err
}

func TestWaitsAreFetchedInBatchesDespiteFailedNodes(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		wantCalls := map[string]int{"healthy": 2, "frozen": 1, "old": 1, "dead": 0}
		peers := map[string]*waitsPeer{}
		var members []membership.Member
		var messages []*api.Message
		for name := range wantCalls {
			peers[name] = &waitsPeer{name: name}
			member := membership.Member{Name: name, State: membership.Alive}
			if name == "dead" {
				member.State = membership.Dead
			}
			members = append(members, member)
			for i := range 2 * describeBatchSize {
				messages = append(messages, &api.Message{ID: fmt.Sprint(name, i), Node: name, State: api.MessageInFlight})
			}
		}
		v := New(Config{
			Node:    "here",
			Members: func() []membership.Member { return members },
			Dial:    func(node string) (grpc.ClientConnInterface, error) { return peers[node], nil },
			Log:     slog.New(slog.DiscardHandler),
		})
		start := time.Now()
		v.AddWaits(t.Context(), messages...)
		if took := time.Since(start); took > describeTimeout {
			t.Errorf("took %s, want at most %s", took, describeTimeout)
		}
		for name, want := range wantCalls {
			if got := peers[name].calls; got != want {
				t.Errorf("%s node: got %d calls, want %d", name, got, want)
			}
		}
		for _, m := range messages {
			if known := len(m.Waits) > 0; known != (m.Node == "healthy") {
				t.Fatalf("message %s has the waits %+v", m.ID, m.Waits)
			}
		}
	})
}

func TestPartWaitsOnlyForItsOwnPorts(t *testing.T) {
	down := apitypes.Wait{Port: "bank", Cause: apitypes.WaitDown}
	v := New(Config{
		Node:    "here",
		Members: func() []membership.Member { return nil },
		InFlight: func(_, key string) (api.Message, bool) {
			waits := []apitypes.Wait{down, {Port: "archive", Cause: apitypes.WaitRetry}, {Port: "erp", Cause: apitypes.WaitDown}}
			return api.Message{Waits: waits}, key == "a#b.csv"
		},
	})
	part := &api.Message{Key: "a#b.csv#3", Node: "previous-owner"}
	item := splitItem{api.Message{ID: "item", State: api.MessageInFlight, Node: "here"}, threeParts()}
	item.describePart(part, 2, "")
	v.AddWaits(t.Context(), part)
	if !slices.Equal(part.Waits, []apitypes.Wait{down}) {
		t.Errorf("got %+v, want only %+v", part.Waits, down)
	}
}
