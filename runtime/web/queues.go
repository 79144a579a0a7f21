package web

import (
	"context"
	"html/template"
	"slices"

	"github.com/fairlead-io/fairlead/internal/control/flowgraph"
	"github.com/fairlead-io/fairlead/internal/control/health"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// shownQueueMessages is the number of waiting messages on a queue's page.
const shownQueueMessages = 10

type queuesView struct {
	list[api.QueueDetail]

	// Enabled is false if no node runs a queue server.
	Enabled bool
}

func queuesPage(r *request) (string, any, error) {
	if !slices.ContainsFunc(r.status.Nodes, func(n api.NodeStatus) bool { return n.QueueServer != nil }) {
		return "Queues", queuesView{}, nil
	}
	all, err := required(r, api.QueueManager.ListQueues)
	if r.application() != "" {
		all = only(all, func(q api.QueueDetail) bool { return slices.ContainsFunc(slices.Concat(q.Ports, q.Locations), r.shows) })
	}
	states := health.Queues(r.status)
	return "Queues", queuesView{Enabled: true, list: listOf(r, all,
		func(q *api.QueueDetail) row[api.QueueDetail] {
			return row[api.QueueDetail]{Of: q, Health: health.Queue(states[q.Name])}
		},
		func(q *api.QueueDetail) []string { return slices.Concat([]string{q.Name}, q.Ports, q.Locations) },
	)}, err
}

type queueView struct {
	row[api.QueueDetail]

	Flows   []template.HTML
	Readers []row[api.QueueReader]
	// Messages is set only for users who may read content.
	Messages []api.QueueMessage
}

func queuePage(r *request) (string, any, error) {
	name := r.PathValue("name")
	q, err := required(r, func(b api.QueueManager, ctx context.Context) (*api.QueueDetail, error) { return b.ShowQueue(ctx, name) })
	if err != nil {
		return "", nil, err
	}
	v := queueView{
		row:   row[api.QueueDetail]{Of: q, Health: health.Queue(health.Queues(r.status)[name])},
		Flows: r.diagram(flowgraph.Filter{Focus: flowgraph.Queue + "/" + name}),
	}
	if r.may.ReadQueues {
		v.Messages = extra(r, func(b api.QueueManager, ctx context.Context) ([]api.QueueMessage, error) {
			return b.PeekQueue(ctx, name, 0, shownQueueMessages)
		})
	}
	if r.may.OperateAll && q.Messages > 0 {
		v.Actions = []action{command("Delete all messages", "purgeQueue", name).with(api.QueuePurge{LastSequence: q.LastSequence}).dangerous().
			asking("Delete the %d waiting messages of queue %s? They cannot be recovered. Messages in flight (now %d) may still be delivered unless you discard them.", q.Waiting, name, q.InFlight)}
	}
	remove := command("Delete", "deleteQueue", name).dangerous()
	if used := len(q.Ports)+len(q.Locations)+len(q.Tokens) > 0; r.may.Admin && !used {
		v.Actions = append(v.Actions, remove.with(api.QueueDelete{LastSequence: q.LastSequence}).asking("Delete queue %s with its %d waiting messages?", name, q.Waiting))
	}
	for i, reader := range q.Readers {
		v.Readers = append(v.Readers, row[api.QueueReader]{Of: &q.Readers[i]})
		if r.may.Admin && reader.Abandoned {
			v.Readers[i].Actions = []action{remove.with(api.QueueDelete{LastSequence: q.LastSequence, Reader: reader.Name}).
				asking("Delete reader %s? It never gets its %d waiting messages.", reader.Name, reader.Waiting)}
		}
	}
	return name, v, nil
}
