package access

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/grants"
)

type queueSource struct {
	Source

	notes   []string
	failure error
}

func (*queueSource) GrantedTo(applications ...string) grants.Set {
	if slices.Contains(applications, "billing") {
		return grants.Set{"queue:in:get", "queue:out:put"}
	}
	return nil
}

func (*queueSource) ListQueues(context.Context) ([]api.QueueDetail, error) {
	return []api.QueueDetail{{Name: "hr"}, {Name: "out", Ports: []string{"billing.p", "hr.p"}, Locations: []string{"hr.l"}, Tokens: []string{"hr"}}}, nil
}

func (*queueSource) PeekQueue(context.Context, string, uint64, int) ([]api.QueueMessage, error) {
	return []api.QueueMessage{{}}, nil
}

func (*queueSource) QueueMessage(context.Context, string, uint64) (*api.QueueMessage, error) {
	return &api.QueueMessage{}, nil
}

func (s *queueSource) NoteAbout(_ context.Context, _ string, _ *pb.Subject, text string) error {
	s.notes = append(s.notes, text)
	return s.failure
}

func TestQueuesFollowGrantsAndReadsAreAudited(t *testing.T) {
	source := &queueSource{}
	f := New(source, source, slog.New(slog.DiscardHandler))
	ctx := api.WithPrincipal(t.Context(), &api.Principal{Role: api.RoleLimited, Applications: []string{"billing:operate"}})
	list, err := f.ListQueues(ctx)
	if text := fmt.Sprint(list); err != nil || strings.Contains(text, "hr") || !strings.Contains(text, "billing.p") {
		t.Errorf("got %s, %v", text, err)
	}
	if _, err := f.PeekQueue(ctx, "out", 0, 1); err == nil {
		t.Error("a grant to put allows reading")
	}
	if _, err := f.PutQueue(ctx, "in", api.QueuePut{}); err == nil {
		t.Error("a grant to get allows writing")
	}
	if _, err := f.PeekQueue(ctx, "in", 0, 1); err != nil || len(source.notes) != 1 {
		t.Errorf("got %v and the events %q, want one", err, source.notes)
	}
	source.failure = errors.New("no quorum")
	for range 2 {
		if m, err := f.QueueMessage(ctx, "in", 1); m != nil || err == nil {
			t.Error("content was returned without an event")
		}
	}
	if _, err := f.QueueMessage(t.Context(), "in", 1); err != nil {
		t.Errorf("the socket needs a quorum: %v", err)
	}
}
