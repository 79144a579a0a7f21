package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
)

const (
	// MaxQueueMessage is the size limit of a queue message, in bytes, including its headers.
	MaxQueueMessage = 8 << 20
	// MaxPeek is the maximum number of messages per peek.
	MaxPeek = 100
	// PeekBytes is how much of each message a peek returns.
	PeekBytes = 1024

	defaultPeek = 10
)

// QueueManager is a [Backend] with embedded queues.
type QueueManager interface {
	// ListQueues returns all queues, sorted by name.
	ListQueues(ctx context.Context) ([]QueueDetail, error)
	ShowQueue(ctx context.Context, name string) (*QueueDetail, error)
	// PeekQueue returns up to limit messages, cut to PeekBytes, without consuming them. They start
	// at sequence number from or, if that is 0, at the oldest waiting message.
	PeekQueue(ctx context.Context, name string, from uint64, limit int) ([]QueueMessage, error)
	// QueueMessage returns one message in full, without consuming it.
	QueueMessage(ctx context.Context, name string, sequence uint64) (*QueueMessage, error)
	PutQueue(ctx context.Context, name string, r QueuePut) (*QueuePutReply, error)
	// PurgeQueue and DeleteQueue return the queue as it was before.
	PurgeQueue(ctx context.Context, name string, r QueuePurge) (*QueueDetail, error)
	DeleteQueue(ctx context.Context, name string, r QueueDelete) (*QueueDetail, error)
}

func (s *Server) queueRoutes(mux *router) {
	queues, ok := s.backend.(QueueManager)
	if !ok {
		return
	}
	get := func(path string, a jsonHandler) { mux.Handle(path, s.only(http.MethodGet, requestTimeout, a)) }
	get("/v1/queues", func(r *http.Request) (any, error) { return list(queues.ListQueues(r.Context())) })
	get("/v1/queues/{name}", func(r *http.Request) (any, error) { return queues.ShowQueue(r.Context(), r.PathValue("name")) })
	get("/v1/queues/{name}/messages", unscoped(func(r *http.Request) (any, error) {
		from, limit, err := peekRange(r.URL.Query())
		if err != nil {
			return nil, err
		}
		return list(queues.PeekQueue(r.Context(), r.PathValue("name"), from, limit))
	}))
	get("/v1/queues/{name}/messages/{sequence}", unscoped(func(r *http.Request) (any, error) {
		sequence, err := strconv.ParseUint(r.PathValue("sequence"), 10, 64)
		if err != nil || sequence == 0 {
			return nil, BadRequest("invalid sequence %q: must be a number, starting at 1", r.PathValue("sequence"))
		}
		return queues.QueueMessage(r.Context(), r.PathValue("name"), sequence)
	}))
	mux.Handle("/v1/queues/{name}/put", s.change(queueChange(2*MaxQueueMessage, queues.PutQueue)))
	mux.Handle("/v1/queues/{name}/purge", s.change(queueChange(maxSmallBody, queues.PurgeQueue)))
	mux.Handle("/v1/queues/{name}/delete", s.change(queueChange(maxSmallBody, queues.DeleteQueue)))
}

func queueChange[Request, Reply any](limit int64, do func(context.Context, string, Request) (Reply, error)) jsonHandler {
	return unscoped(func(r *http.Request) (any, error) {
		var request Request
		if err := decode(r, limit, &request); err != nil {
			return nil, err
		}
		return do(r.Context(), r.PathValue("name"), request)
	})
}

// unscoped refuses operators who are limited to a part of the deployment. A queue belongs to no host.
func unscoped(a jsonHandler) jsonHandler {
	return func(r *http.Request) (any, error) {
		if h := PrincipalFrom(r.Context()); h != nil && !h.All() {
			return nil, refused("%s is limited to %s and cannot access queues; use an operator without limits", h.Name, h.Scope)
		}
		return a(r)
	}
}

func peekRange(q url.Values) (from uint64, limit int, err error) {
	limit = defaultPeek
	if q.Has("limit") {
		if limit, err = strconv.Atoi(q.Get("limit")); err != nil || limit < 1 || limit > MaxPeek {
			return 0, 0, BadRequest("invalid limit %q: must be between 1 and %d", q.Get("limit"), MaxPeek)
		}
	}
	if q.Has("from") {
		if from, err = strconv.ParseUint(q.Get("from"), 10, 64); err != nil {
			return 0, 0, BadRequest("invalid from %q: must be a sequence number", q.Get("from"))
		}
	}
	return from, limit, nil
}

var _ QueueManager = (*Client)(nil)

func queuePath(name string) string { return "/v1/queues/" + url.PathEscape(name) }

// ListQueues implements QueueManager.
func (c *Client) ListQueues(ctx context.Context) ([]QueueDetail, error) {
	return get[[]QueueDetail](ctx, c, "/v1/queues", nil)
}

// ShowQueue implements QueueManager.
func (c *Client) ShowQueue(ctx context.Context, name string) (*QueueDetail, error) {
	return get[*QueueDetail](ctx, c, queuePath(name), nil)
}

// PeekQueue implements QueueManager.
func (c *Client) PeekQueue(ctx context.Context, name string, from uint64, limit int) ([]QueueMessage, error) {
	query := url.Values{"from": {strconv.FormatUint(from, 10)}, "limit": {strconv.Itoa(limit)}}
	return get[[]QueueMessage](ctx, c, queuePath(name)+"/messages", query)
}

// QueueMessage implements QueueManager.
func (c *Client) QueueMessage(ctx context.Context, name string, sequence uint64) (*QueueMessage, error) {
	return get[*QueueMessage](ctx, c, queuePath(name)+"/messages/"+strconv.FormatUint(sequence, 10), nil)
}

// PutQueue implements QueueManager.
func (c *Client) PutQueue(ctx context.Context, name string, r QueuePut) (*QueuePutReply, error) {
	var reply QueuePutReply
	return &reply, c.change(ctx, queuePath(name)+"/put", r, &reply)
}

// PurgeQueue implements QueueManager.
func (c *Client) PurgeQueue(ctx context.Context, name string, r QueuePurge) (*QueueDetail, error) {
	var before QueueDetail
	return &before, c.change(ctx, queuePath(name)+"/purge", r, &before)
}

// DeleteQueue implements QueueManager.
func (c *Client) DeleteQueue(ctx context.Context, name string, r QueueDelete) (*QueueDetail, error) {
	var before QueueDetail
	return &before, c.change(ctx, queuePath(name)+"/delete", r, &before)
}
