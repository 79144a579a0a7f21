package api

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const (
	// silence is how long an event stream may go without an event or a heartbeat.
	silence  = 3 * heartbeat
	maxEvent = 1 << 20
)

// Events implements Backend.
func (c *Client) Events(ctx context.Context, after uint64) ([]Event, error) {
	return get[[]Event](ctx, c, listEvents.path(), url.Values{"after": {strconv.FormatUint(after, 10)}})
}

// FollowEvents implements Backend. It returns ErrUnreachable if the connection is lost or no
// heartbeat arrives for 45 seconds. The caller can resume from the last event's index on any
// node.
func (c *Client) FollowEvents(ctx context.Context, after uint64, each func(Event) error) error {
	caller := ctx
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	errSilent := errors.New("no heartbeat received")
	alive := time.AfterFunc(silence, func() { cancel(errSilent) })
	defer alive.Stop()

	resp, err := c.send(ctx, http.MethodGet, listEvents.path()+"?follow=true&after="+strconv.FormatUint(after, 10), "text/event-stream", nil)
	if err != nil {
		return c.streamError(caller, ctx, err)
	}
	defer func() { _ = resp.Body.Close() }()
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(make([]byte, 0, 4096), maxEvent)
	var kind, data string
	for lines.Scan() {
		alive.Reset(silence)
		field, value, _ := strings.Cut(lines.Text(), ":")
		value = strings.TrimPrefix(value, " ")
		switch field {
		case "event":
			kind = value
		case "data":
			data = value
		}
		if lines.Text() != "" || data == "" {
			continue
		}
		if err := c.dispatch(kind, data, each); err != nil {
			return err
		}
		kind, data = "", ""
	}
	err = lines.Err()
	if err == nil {
		err = errors.New("the node closed the stream")
	}
	return c.streamError(caller, ctx, err)
}

// dispatch decodes one frame and passes it to each.
func (c *Client) dispatch(kind, data string, each func(Event) error) error {
	if kind == "problem" {
		p := &Problem{}
		if err := json.Unmarshal([]byte(data), p); err != nil {
			return fmt.Errorf("read the event stream of %s: %w", c.address, err)
		}
		return p
	}
	var e Event
	if err := json.Unmarshal([]byte(data), &e); err != nil {
		return fmt.Errorf("read the event stream of %s: %w", c.address, err)
	}
	return each(e)
}

// streamError distinguishes cancellation by the caller from a missed heartbeat and a broken stream.
func (c *Client) streamError(caller, stream context.Context, err error) error {
	var p *Problem
	switch {
	case caller.Err() != nil:
		return caller.Err()
	case errors.As(err, &p):
		return p
	case stream.Err() != nil:
		return &unansweredError{c.address, context.Cause(stream)}
	case errors.Is(err, ErrUnreachable):
		return err
	default:
		return &unansweredError{c.address, err}
	}
}
