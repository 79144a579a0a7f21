package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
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

var queueRoutes = []*route{listQueues, getQueue, peekQueue, getQueueMessage, putQueueMessage, purgeQueue, deleteQueue}

var listQueues = newRoute(routes.Route{
	Pattern: "GET /v1/queues", ID: "listQueues", Role: RoleViewer, Access: routes.Filtered,
	Summary: "List the queues.",
	Reply:   []QueueDetail{},
}, read(func(r *http.Request, queues QueueManager) (any, error) {
	return list(queues.ListQueues(r.Context()))
}))

var getQueue = newRoute(routes.Route{
	Pattern: "GET /v1/queues/{name}", ID: "getQueue", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Get a queue, with its readers.",
	Reply:   QueueDetail{},
}, read(func(r *http.Request, queues QueueManager) (any, error) {
	return queues.ShowQueue(r.Context(), r.PathValue("name"))
}))

var peekQueue = newRoute(routes.Route{
	Pattern: "GET /v1/queues/{name}/messages", ID: "peekQueue", Role: RoleOperator, Access: routes.Filtered,
	Summary: "Peek at messages, truncated to 1 KiB each.",
	Reply:   []QueueMessage{},
	Params: []routes.Param{
		{Name: "from", Type: 0, Description: "The first sequence number. The default is the oldest waiting message."},
		{Name: "limit", Type: 0, Description: "The maximum number of messages: 10 by default, and at most 100."},
	},
}, read(unscoped(func(r *http.Request, queues QueueManager) (any, error) {
	from, limit, err := peekRange(r.URL.Query())
	if err != nil {
		return nil, err
	}
	return list(queues.PeekQueue(r.Context(), r.PathValue("name"), from, limit))
})))

var getQueueMessage = newRoute(routes.Route{
	Pattern: "GET /v1/queues/{name}/messages/{sequence}", ID: "getQueueMessage", Role: RoleOperator, Access: routes.Filtered,
	Summary: "Get a complete message without consuming it.",
	Reply:   QueueMessage{},
}, read(unscoped(func(r *http.Request, queues QueueManager) (any, error) {
	sequence, err := strconv.ParseUint(r.PathValue("sequence"), 10, 64)
	if err != nil || sequence == 0 {
		return nil, BadRequest("invalid sequence %q: must be a number, starting at 1", r.PathValue("sequence"))
	}
	return queues.QueueMessage(r.Context(), r.PathValue("name"), sequence)
})))

var putQueueMessage = newRoute(routes.Route{
	Pattern: "POST /v1/queues/{name}/put", ID: "putQueueMessage", Role: RoleOperator, Access: routes.Filtered,
	Summary: "Add a message.",
	Body:    QueuePut{}, Reply: QueuePutReply{},
}, change(unscoped(withBody(2*MaxQueueMessage, func(r *http.Request, queues QueueManager, request QueuePut) (any, error) {
	return queues.PutQueue(r.Context(), r.PathValue("name"), request)
}))))

var purgeQueue = newRoute(routes.Route{
	Pattern: "POST /v1/queues/{name}/purge", ID: "purgeQueue", Role: RoleOperator, Access: routes.Cluster,
	Summary: "Delete messages up to a sequence number.",
	Details: "Returns the queue as it was before.",
	Body:    QueuePurge{}, Reply: QueueDetail{},
}, change(unscoped(withBody(maxSmallBody, func(r *http.Request, queues QueueManager, request QueuePurge) (any, error) {
	return queues.PurgeQueue(r.Context(), r.PathValue("name"), request)
}))))

var deleteQueue = newRoute(routes.Route{
	Pattern: "POST /v1/queues/{name}/delete", ID: "deleteQueue", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Delete the queue or one of its readers.",
	Details: "Returns the queue as it was before.",
	Body:    QueueDelete{}, Reply: QueueDetail{},
}, change(unscoped(withBody(maxSmallBody, func(r *http.Request, queues QueueManager, request QueueDelete) (any, error) {
	return queues.DeleteQueue(r.Context(), r.PathValue("name"), request)
}))))

// unscoped refuses operators who are limited to a part of the deployment. A queue belongs to no host.
func unscoped(op operation[QueueManager]) operation[QueueManager] {
	return func(r *http.Request, queues QueueManager) (any, error) {
		if h := PrincipalFrom(r.Context()); h != nil && !h.All() {
			return nil, refused("%s is limited to %s and cannot access queues; use an operator without limits", h.Name, h.Scope)
		}
		return op(r, queues)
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

// ListQueues implements QueueManager.
func (c *Client) ListQueues(ctx context.Context) ([]QueueDetail, error) {
	return get[[]QueueDetail](ctx, c, listQueues.path(), nil)
}

// ShowQueue implements QueueManager.
func (c *Client) ShowQueue(ctx context.Context, name string) (*QueueDetail, error) {
	return get[*QueueDetail](ctx, c, getQueue.path(name), nil)
}

// PeekQueue implements QueueManager.
func (c *Client) PeekQueue(ctx context.Context, name string, from uint64, limit int) ([]QueueMessage, error) {
	query := url.Values{"from": {strconv.FormatUint(from, 10)}, "limit": {strconv.Itoa(limit)}}
	return get[[]QueueMessage](ctx, c, peekQueue.path(name), query)
}

// QueueMessage implements QueueManager.
func (c *Client) QueueMessage(ctx context.Context, name string, sequence uint64) (*QueueMessage, error) {
	return get[*QueueMessage](ctx, c, getQueueMessage.path(name, strconv.FormatUint(sequence, 10)), nil)
}

// PutQueue implements QueueManager.
func (c *Client) PutQueue(ctx context.Context, name string, r QueuePut) (*QueuePutReply, error) {
	return post[QueuePutReply](ctx, c, putQueueMessage.path(name), r)
}

// PurgeQueue implements QueueManager.
func (c *Client) PurgeQueue(ctx context.Context, name string, r QueuePurge) (*QueueDetail, error) {
	return post[QueueDetail](ctx, c, purgeQueue.path(name), r)
}

// DeleteQueue implements QueueManager.
func (c *Client) DeleteQueue(ctx context.Context, name string, r QueueDelete) (*QueueDetail, error) {
	return post[QueueDetail](ctx, c, deleteQueue.path(name), r)
}
