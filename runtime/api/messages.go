package api

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

const (
	// maxCommandBody is the size limit of a MessageCommand. It fits MaxMessageIDs and a filter.
	maxCommandBody = 256 << 10
	// maxAmbiguous is the number of IDs to list when a prefix matches several messages.
	maxAmbiguous = 5
)

var messageRoutes = []*route{
	listMessages, listCauses, exportMessages, getMessage, getMessageContent, resumeMessages, resendMessage, discardMessages,
	exportDeliveries, previewResend, replaceMessage, previewErase, eraseMessages, testRoute,
}

var listMessages = newRoute(routes.Route{
	Pattern: "GET /v1/messages", ID: "listMessages", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Search for messages.",
	Reply:   MessageList{},
	Query:   MessageFilter{},
}, read(func(r *http.Request, x Exchange) (any, error) {
	f, err := filterOf(r.URL.Query())
	if err != nil {
		return nil, err
	}
	m, err := f.Matcher()
	if err != nil {
		return nil, err
	}
	found, err := x.Messages(r.Context(), m.Filter)
	if err != nil {
		return nil, err
	}
	result := MessageList{Messages: append([]Message{}, found.Messages...), Truncated: found.Truncated, Warnings: found.Warnings, Coverage: found.Coverage}
	for i := range result.Messages {
		m := messageWithoutNulls(&result.Messages[i])
		m.Summarize() // keeps long lists small
		result.Messages[i] = m
	}
	return result, nil
}))

var getMessage = newRoute(routes.Route{
	Pattern: "GET /v1/messages/{id}", ID: "getMessage", Role: RoleViewer, Access: routes.Filtered,
	Summary: "Get a message, with its properties and history.",
	Reply:   Message{},
}, read(func(r *http.Request, x Exchange) (any, error) {
	id, err := resolveID(r.Context(), x, r.PathValue("id"), true)
	if err != nil {
		return nil, err
	}
	m, err := x.Message(r.Context(), id)
	if err != nil {
		return nil, err
	}
	shown := messageWithoutNulls(m)
	shown.Identify()
	return shown, nil
}))

var resumeMessages = newRoute(routes.Route{
	Pattern: "POST /v1/messages/resume", ID: "resumeMessages", Role: RoleOperator, Access: routes.Filtered,
	Summary: "Retry messages, optionally at another port.",
	Body:    MessageCommand{}, Reply: CommandReply{},
}, change(func(r *http.Request, x Exchange) (any, error) {
	return runMessageCommand(r, x, x.ResumeMessages, true)
}))

var discardMessages = newRoute(routes.Route{
	Pattern: "POST /v1/messages/discard", ID: "discardMessages", Role: RoleOperator, Access: routes.Filtered,
	Summary: "Discard messages.",
	Body:    MessageCommand{}, Reply: CommandReply{},
}, change(func(r *http.Request, x Exchange) (any, error) {
	return runMessageCommand(r, x, x.DiscardMessages, false)
}))

// messageWithoutNulls returns a copy with no nil lists.
func messageWithoutNulls(m *Message) Message {
	c := *m
	c.Pending, c.Delivered, c.Attempts = orEmpty(m.Pending), orEmpty(m.Delivered), orEmpty(m.Attempts)
	return c
}

// runMessageCommand decodes, validates and runs a MessageCommand.
func runMessageCommand(r *http.Request, x Exchange, carryOut func(context.Context, MessageCommand) (*CommandReply, error), ports bool) (any, error) {
	var o MessageCommand
	if err := decode(r, maxCommandBody, &o); err != nil {
		return nil, err
	}
	if o.Port != "" && !ports {
		return nil, BadRequest("port is not allowed when discarding; to select messages by port, set it in filter")
	}
	switch {
	case len(o.IDs) > 0 && o.Filter != nil:
		return nil, BadRequest("set either ids or filter, not both")
	case len(o.IDs) > MaxMessageIDs:
		return nil, BadRequest("the request has %d ids; the limit is %d", len(o.IDs), MaxMessageIDs)
	case len(o.IDs) == 0 && o.Filter == nil:
		return nil, BadRequest("no messages selected: set ids or filter (an empty filter selects all suspended messages)")
	}
	var err error
	if o.Filter != nil {
		o.Filter, err = commandFilter(*o.Filter)
	} else {
		o.IDs, err = resolveIDs(r.Context(), x, o.IDs)
	}
	if err != nil {
		return nil, err
	}
	reply, err := carryOut(r.Context(), o)
	if err != nil {
		return nil, err
	}
	return CommandReply{Done: reply.Done, Skipped: orEmpty(reply.Skipped), Warnings: reply.Warnings}, nil
}

// commandFilter validates the filter of a command. Bulk commands apply only to suspended messages.
func commandFilter(f MessageFilter) (*MessageFilter, error) {
	if f.State != "" && f.State != MessageSuspended {
		return nil, BadRequest("state %q: a filter can only resume or discard suspended messages; select other messages by ID", f.State)
	}
	if f.Notice != "" {
		return nil, BadRequest("notice: this filter is only for listing messages; to resume or discard them, pass their IDs")
	}
	if f.Outcome != "" {
		return nil, BadRequest("outcome: a suspended message has none; leave it out")
	}
	if f.History {
		return nil, BadRequest("history: settled messages cannot be resumed or discarded")
	}
	f.State = MessageSuspended
	m, err := f.Matcher()
	if err != nil {
		return nil, err
	}
	m.Filter.Limit, m.Filter.History = 0, false
	return &m.Filter, nil
}

// resolveIDs expands ID prefixes and removes duplicates.
func resolveIDs(ctx context.Context, x Exchange, ids []string) ([]string, error) {
	whole := make([]string, 0, len(ids))
	seen := make(map[string]bool, len(ids))
	for _, id := range ids {
		id, err := resolveID(ctx, x, id, false)
		if err != nil {
			return nil, err
		}
		if !seen[id] {
			seen[id] = true
			whole = append(whole, id)
		}
	}
	return whole, nil
}

// resolveID expands an ID prefix to the full ID.
func resolveID(ctx context.Context, x Exchange, id string, history bool) (string, error) {
	id = strings.ToLower(id)
	switch {
	case !isID(id):
		return "", BadRequest("invalid message ID %q: use an ID from the message list, or a prefix of at least %d characters", id, minShortID)
	case len(id) == fullIDLength:
		return id, nil
	}
	found, err := x.Messages(ctx, MessageFilter{ID: id, Limit: maxAmbiguous, History: history})
	if err != nil {
		return "", err
	}
	// A message may appear in both the ledger and the history.
	alike := make([]string, 0, len(found.Messages))
	for _, m := range found.Messages {
		alike = append(alike, m.ID)
	}
	slices.Sort(alike)
	switch alike = slices.Compact(alike); len(alike) {
	case 0:
		return "", NotFound("no message ID starts with %s", id)
	case 1:
		return alike[0], nil
	default:
		return "", Conflict("several message IDs start with %s: %s; use a longer prefix", id, strings.Join(alike, ", "))
	}
}

// isID reports whether text is a full ID or a valid prefix.
func isID(text string) bool {
	return len(text) >= minShortID && len(text) <= fullIDLength &&
		strings.Trim(text, "0123456789abcdef-") == ""
}

// Messages implements Exchange.
func (c *Client) Messages(ctx context.Context, f MessageFilter) (*MessageList, error) {
	return get[*MessageList](ctx, c, listMessages.path(), queryOf(f))
}

// Message implements Exchange. The ID may be a prefix.
func (c *Client) Message(ctx context.Context, id string) (*Message, error) {
	return get[*Message](ctx, c, getMessage.path(id), nil)
}

// ResumeMessages implements Exchange.
func (c *Client) ResumeMessages(ctx context.Context, o MessageCommand) (*CommandReply, error) {
	var reply CommandReply
	err := c.call(ctx, http.MethodPost, resumeMessages.path(), o, &reply)
	return &reply, err
}

// DiscardMessages implements Exchange.
func (c *Client) DiscardMessages(ctx context.Context, o MessageCommand) (*CommandReply, error) {
	var reply CommandReply
	err := c.call(ctx, http.MethodPost, discardMessages.path(), o, &reply)
	return &reply, err
}
