package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

const (
	// heartbeat is the default of Options.Heartbeat.
	heartbeat = 15 * time.Second
	// streamWrite is the timeout for one write to a stream.
	streamWrite = 10 * time.Second
)

var listEvents = newRoute(routes.Route{
	Pattern: "GET /v1/events", ID: "listEvents", Role: RoleViewer, Access: routes.Filtered,
	Summary: "List or follow events.",
	Details: "In a stream, each `data` line is an Event, and its `id` is the event's index.",
	Reply:   []Event{},
	Media:   []string{"text/event-stream"},
	Params: []routes.Param{
		{Name: "after", Type: 0, Description: "Return only events with a higher index."},
		{Name: "follow", Type: false, Description: "Stream server-sent events."},
		{Name: "Last-Event-ID", Type: 0, InHeader: true, Description: "Overrides `after`."},
	},
}, streaming((*Server).events))

// events serves the events after an index, as a list or as a stream of
// server-sent events.
func (s *Server) events(w http.ResponseWriter, r *http.Request) {
	follow, err := wantsStream(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	if !follow {
		s.only(http.MethodGet, requestTimeout, s.listEvents).ServeHTTP(w, r)
		return
	}
	if !s.allow(w, r, http.MethodGet) {
		return
	}
	after, err := afterIndex(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	release := s.streamSlots.take(clientOf(r))
	if release == nil {
		s.fail(w, r, problem(typeUnspecified, "too many event streams", http.StatusTooManyRequests,
			"this node serves at most %d event streams over the network, and %d per client address; close one, or use the unix socket or another node",
			[]any{maxStreams, maxStreamsEach}))
		return
	}
	defer release()
	s.stream(w, r, after)
}

func wantsStream(r *http.Request) (bool, error) {
	if v := r.URL.Query().Get("follow"); v != "" {
		follow, err := strconv.ParseBool(v)
		if err != nil {
			return false, BadRequest("invalid follow=%q: must be true or false", v)
		}
		return follow, nil
	}
	return strings.Contains(r.Header.Get("Accept"), "text/event-stream"), nil
}

// afterIndex returns the index to resume from. Last-Event-ID takes precedence, because after a
// browser reconnects it is newer than the query parameter.
func afterIndex(r *http.Request) (uint64, error) {
	for _, v := range []string{r.Header.Get("Last-Event-ID"), r.URL.Query().Get("after")} {
		if v == "" {
			continue
		}
		n, err := strconv.ParseUint(v, 10, 64)
		if err != nil {
			return 0, BadRequest("invalid after=%q: must be an event index", v)
		}
		return n, nil
	}
	return 0, nil
}

func (s *Server) listEvents(r *http.Request) (any, error) {
	after, err := afterIndex(r)
	if err != nil {
		return nil, err
	}
	return list(s.backend.Events(r.Context(), after))
}

// stream serves one event stream until the client disconnects, the server stops or the backend
// fails.
func (s *Server) stream(w http.ResponseWriter, r *http.Request, after uint64) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(s.streams, cancel)()

	out := &eventWriter{w: w, rc: http.NewResponseController(w)}
	// The next request on this connection gets a deadline of its own.
	_ = out.rc.SetReadDeadline(time.Time{})
	defer func() { _ = out.rc.SetReadDeadline(time.Now().Add(writeSlack)) }()
	w.Header().Set("Content-Type", "text/event-stream")
	w.WriteHeader(http.StatusOK)
	if out.write(": fairlead events\n\n") != nil {
		return
	}

	var beats sync.WaitGroup
	beats.Go(func() {
		// A failed write means that the client has disconnected, so end the stream.
		defer cancel()
		t := time.NewTicker(s.opts.Heartbeat)
		defer t.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-t.C:
				if out.write(": alive\n\n") != nil {
					return
				}
			}
		}
	})
	err := s.backend.FollowEvents(ctx, after, func(e Event) error {
		data, err := json.Marshal(e)
		if err != nil {
			return err
		}
		return out.write(fmt.Sprintf("id: %d\ndata: %s\n\n", e.Index, data))
	})
	gone := ctx.Err() != nil
	cancel()
	beats.Wait()
	if err != nil && !gone && !errors.Is(err, errPeerGone) {
		if data, jsonErr := json.Marshal(s.toProblem(r, err)); jsonErr == nil {
			_ = out.write(fmt.Sprintf("event: problem\ndata: %s\n\n", data))
		}
	}
}

var errPeerGone = errors.New("the stream's client disconnected")

// eventWriter writes whole frames, each with a timeout.
type eventWriter struct {
	mu sync.Mutex // serializes events and heartbeats
	w  http.ResponseWriter
	rc *http.ResponseController
}

func (e *eventWriter) write(frame string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	_ = e.rc.SetWriteDeadline(time.Now().Add(streamWrite))
	if _, err := e.w.Write([]byte(frame)); err != nil {
		return fmt.Errorf("%w: %w", errPeerGone, err)
	}
	if err := e.rc.Flush(); err != nil {
		return fmt.Errorf("%w: %w", errPeerGone, err)
	}
	return nil
}
