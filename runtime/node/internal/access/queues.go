package access

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/grants"
)

// queueFilter selects the queues that are granted to the applications, in either direction.
func (f *Filter) queueFilter(own api.ApplicationSet) func(queue string) bool {
	granted := f.source.GrantedTo(own.Names...)
	return func(queue string) bool {
		return own.All || granted.Allows(grants.Queue, queue+":get") || granted.Allows(grants.Queue, queue+":put")
	}
}

func (f *Filter) requireQueue(ctx context.Context, queue, direction string) error {
	own := api.ApplicationsWith(ctx, appname.Operate)
	if own.All || f.source.GrantedTo(own.Names...).Allows(grants.Queue, queue+":"+direction) {
		return nil
	}
	return &api.Problem{
		Type: api.TypeRefused, Title: "refused", Status: http.StatusForbidden,
		Detail: fmt.Sprintf("no application that you may operate has the grant queue:%s:%s; ask an admin", queue, direction),
	}
}

func hideOtherUsers(q *api.QueueDetail, own api.ApplicationSet) {
	if !own.All {
		q.Ports, q.Locations, q.Tokens = only(q.Ports, own.Owns), only(q.Locations, own.Owns), []string{}
	}
}

// ListQueues implements api.QueueManager.
func (f *Filter) ListQueues(ctx context.Context) ([]api.QueueDetail, error) {
	all, err := f.source.ListQueues(ctx)
	own := visible(ctx)
	sees := f.queueFilter(own)
	all = only(all, func(q api.QueueDetail) bool { return sees(q.Name) })
	for i := range all {
		hideOtherUsers(&all[i], own)
	}
	return all, err
}

// ShowQueue implements api.QueueManager.
func (f *Filter) ShowQueue(ctx context.Context, name string) (*api.QueueDetail, error) {
	own := visible(ctx)
	if !f.queueFilter(own)(name) {
		return nil, api.NotFound("queue %q is not granted to your applications; see `fairlead queue list`", name)
	}
	q, err := f.source.ShowQueue(ctx, name)
	if err == nil {
		hideOtherUsers(q, own)
	}
	return q, err
}

// PeekQueue implements api.QueueManager.
func (f *Filter) PeekQueue(ctx context.Context, name string, from uint64, limit int) ([]api.QueueMessage, error) {
	if err := f.requireQueue(ctx, name, "get"); err != nil {
		return nil, err
	}
	found, err := f.source.PeekQueue(ctx, name, from, limit)
	if err == nil && len(found) > 0 {
		start := "the oldest"
		if from > 0 {
			start = strconv.FormatUint(from, 10)
		}
		err = f.audit.read(ctx, &pb.Subject{}, fmt.Sprintf("queue %s, up to %d messages from %s", name, limit, start))
	}
	if err != nil {
		return nil, err
	}
	return found, nil
}

// QueueMessage implements api.QueueManager.
func (f *Filter) QueueMessage(ctx context.Context, name string, sequence uint64) (*api.QueueMessage, error) {
	if err := f.requireQueue(ctx, name, "get"); err != nil {
		return nil, err
	}
	m, err := f.source.QueueMessage(ctx, name, sequence)
	if err == nil {
		err = f.audit.read(ctx, &pb.Subject{}, fmt.Sprintf("queue %s, message %d", name, sequence))
	}
	if err != nil {
		return nil, err
	}
	return m, nil
}

// PutQueue implements api.QueueManager.
func (f *Filter) PutQueue(ctx context.Context, name string, r api.QueuePut) (*api.QueuePutReply, error) {
	if err := f.requireQueue(ctx, name, "put"); err != nil {
		return nil, err
	}
	return f.source.PutQueue(ctx, name, r)
}
