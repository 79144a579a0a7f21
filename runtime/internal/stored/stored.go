// Package stored lists the messages that wait for their turn in a location's store: accepted requests, resent
// copies and detached responses. Until their delivery starts, they have neither a fate nor a history. Only the
// location's owner knows them, and the next owner learns of them when it loads the store.
package stored

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/stored/storedpb"
)

// batchSize keeps a batch within one gRPC message, even if its properties are large.
const batchSize = 50

// Query selects stored messages.
type Query struct {
	// Filter's History lists the newest first, instead of the oldest. Its Limit is ignored.
	Filter apitypes.MessageFilter
	// IDs, if not empty, selects only these messages.
	IDs []string `json:",omitempty"`
}

// Batch is a part of a node's answer.
type Batch struct {
	// Loaded has the locations for which the answer is complete. It is set in the first batch.
	Loaded []string `json:",omitempty"`
	// Messages may have a fate in the meantime, which is then the truth.
	Messages []apitypes.Message `json:",omitempty"`
}

// Location is the content of a running location's store.
type Location struct {
	Name string
	// Loaded is false while the store may have further messages.
	Loaded bool
	// Messages share their Context with the store.
	Messages []apitypes.Message
}

// Lister answers queries from this node's stores.
type Lister struct {
	storedpb.UnimplementedStoredMessagesServer
	Node      string
	Locations func() []Location
	// HideCredentials returns message properties in the form that may be shown.
	HideCredentials func(map[string]string) map[string]string
}

// Each calls emit for each batch of the answer, until that fails.
func (l *Lister) Each(ctx context.Context, q Query, emit func(Batch) error) error {
	matcher, err := q.Filter.Matcher()
	if err != nil {
		return err
	}
	candidates, loaded := l.candidates(&matcher.Filter, q.IDs)
	if err := emit(Batch{Loaded: loaded}); err != nil {
		return err
	}
	for some := range slices.Chunk(candidates, batchSize) {
		var b Batch
		for _, candidate := range some {
			m := l.describe(*candidate)
			if ok, err := matcher.Matches(&m); err != nil {
				return err
			} else if ok {
				b.Messages = append(b.Messages, m)
			}
		}
		// An empty batch shows the caller that the search continues.
		if err := errors.Join(ctx.Err(), emit(b)); err != nil {
			return err
		}
	}
	return nil
}

func (l *Lister) candidates(f *apitypes.MessageFilter, ids []string) (candidates []*apitypes.Message, loaded []string) {
	wanted := map[string]bool{}
	for _, id := range ids {
		wanted[id] = true
	}
	for _, location := range l.Locations() {
		if location.Loaded {
			loaded = append(loaded, location.Name)
		}
		if f.Location != "" && f.Location != location.Name {
			continue
		}
		for i := range location.Messages {
			if m := &location.Messages[i]; strings.HasPrefix(m.ID, f.ID) && (len(ids) == 0 || wanted[m.ID]) {
				candidates = append(candidates, m)
			}
		}
	}
	slices.SortStableFunc(candidates, func(a, b *apitypes.Message) int { return a.Since.Compare(b.Since) })
	if f.History {
		slices.Reverse(candidates)
	}
	return candidates, loaded
}

func (l *Lister) describe(m apitypes.Message) apitypes.Message {
	m.State, m.Node, m.Received = apitypes.MessageInFlight, l.Node, new(m.Since)
	m.ReasonCode, m.Reason = reasons.Turn, "stored, and waiting for its turn"
	properties := map[string]string{"fairlead.location": m.Location}
	maps.Copy(properties, m.Context)
	delete(properties, "fairlead.sealed")
	m.Context = l.HideCredentials(properties)
	return m
}

// List implements storedpb.StoredMessagesServer.
func (l *Lister) List(r *storedpb.Request, stream storedpb.StoredMessages_ListServer) error {
	var q Query
	if err := json.Unmarshal(r.GetJson(), &q); err != nil {
		return err
	}
	return l.Each(stream.Context(), q, func(b Batch) error {
		data, err := json.Marshal(b)
		if err != nil {
			return err
		}
		return stream.Send(&storedpb.Batch{Json: data})
	})
}

// EachOn is Lister.Each on another node. The caller must cancel ctx afterwards.
func EachOn(ctx context.Context, conn grpc.ClientConnInterface, q Query, emit func(Batch) error) error {
	data, err := json.Marshal(q)
	if err != nil {
		return err
	}
	stream, err := storedpb.NewStoredMessagesClient(conn).List(ctx, &storedpb.Request{Json: data})
	if err != nil {
		return err
	}
	for {
		reply, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		var b Batch
		if err := json.Unmarshal(reply.GetJson(), &b); err != nil {
			return err
		}
		if err := emit(b); err != nil {
			return err
		}
	}
}
