package access

import (
	"context"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

type waitingSource struct{ Source }

func (waitingSource) Message(context.Context, string) (*api.Message, error) {
	return &api.Message{Location: "billing.in", Waits: []apitypes.Wait{{Port: "hr.out"}, {Port: "billing.out"}}}, nil
}

func (s waitingSource) Messages(ctx context.Context, _ api.MessageFilter) (*api.MessageList, error) {
	m, err := s.Message(ctx, "")
	return &api.MessageList{Messages: []api.Message{*m}}, err
}

func TestWaitsAtOtherApplicationsPortsAreHidden(t *testing.T) {
	f := New(waitingSource{}, nil, nil)
	ctx := api.WithPrincipal(t.Context(), &api.Principal{Applications: []string{"billing:view"}})
	want := []apitypes.Wait{{Port: "billing.out"}}
	if m, err := f.Message(ctx, "1"); err != nil || !slices.Equal(m.Waits, want) {
		t.Errorf("message: got %+v, %v, want the waits %+v", m, err, want)
	}
	if list, err := f.Messages(ctx, api.MessageFilter{}); err != nil || !slices.Equal(list.Messages[0].Waits, want) {
		t.Errorf("list: got %+v, %v, want the waits %+v", list, err, want)
	}
}
