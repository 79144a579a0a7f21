package queues

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/queue/queuestore"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/handler"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// lookupFunc finds an adapter by name.
type lookupFunc func(adapter string) (handler.Binary, error)

// users are the send ports, receive locations and tokens that use a queue or one of its readers.
type users struct{ ports, locations, tokens []string }

func (u users) String() string {
	var all []string
	for _, part := range []struct {
		kind  string
		names []string
	}{{"send port ", u.ports}, {"receive location ", u.locations}, {"token ", u.tokens}} {
		for _, name := range part.names {
			all = append(all, part.kind+name)
		}
	}
	return strings.Join(all, ", ")
}

// usage records who uses the embedded queues. A missing entry means that the queue or reader is
// unused.
type usage struct {
	queues  map[string]users
	readers map[[2]string]users // by queue and reader
	read    map[string]bool     // the queues with a reader
	batches map[string]string   // the ports with batches, by store
	// incomplete is true if some location may read any queue, because its adapter is missing on
	// this node or its queue or consumer is a reference.
	incomplete bool
}

// Uses returns the embedded queues that a deployment uses, sorted by name.
func Uses(d *config.Deployment, lookup func(adapter string) (handler.Binary, error)) []api.QueueUse {
	queues := usageOf(d, nil, lookup).queues
	all := make([]api.QueueUse, 0, len(queues))
	for _, name := range slices.Sorted(maps.Keys(queues)) {
		all = append(all, api.QueueUse{Name: name, Ports: api.List(queues[name].ports), Locations: api.List(queues[name].locations)})
	}
	return all
}

// usageOf finds the users of all queues. d may be nil.
func usageOf(d *config.Deployment, tokens []queueserver.Token, lookup lookupFunc) usage {
	u := usage{queues: map[string]users{}, readers: map[[2]string]users{}, read: map[string]bool{}, batches: batchPorts(d)}
	add := func(queue, reader string, join func(users) users) {
		u.queues[queue] = join(u.queues[queue])
		if reader != "" {
			u.readers[[2]string{queue, reader}], u.read[queue] = join(u.readers[[2]string{queue, reader}]), true
		}
	}
	d = cmp.Or(d, &config.Deployment{})
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		p := d.SendPorts[name]
		if b, err := lookup(p.Adapter); err == nil && b.UsesQueueServer(false, p.Endpoint) {
			add(b.EmbeddedQueue(false, p.Endpoint), "", func(to users) users { to.ports = append(to.ports, name); return to })
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l := d.ReceiveLocations[name]
		b, err := lookup(l.Adapter)
		if err != nil || !b.UsesQueueServer(true, l.Endpoint) {
			u.incomplete = u.incomplete || err != nil
			continue
		}
		queue, reader := b.EmbeddedQueue(true, l.Endpoint), readerOf(b, l.Endpoint)
		u.incomplete = u.incomplete || queue == "" || strings.Contains(queue+reader, "${")
		add(queue, reader, func(to users) users { to.locations = append(to.locations, name); return to })
	}
	for _, t := range tokens {
		rights, _ := queuestore.ParseRights(t.Queues) // checked when the token was created
		for queue, right := range rights {
			reader := ""
			if right.Get {
				reader = queuestore.AppReader
			}
			add(queue, reader, func(to users) users { to.tokens = append(to.tokens, t.Name); return to })
		}
	}
	return u
}

// readerOf returns the name under which a broker stores a location's position, or "".
func readerOf(b handler.Binary, endpoint map[string]any) string {
	_, reader := b.Cursor(endpoint)
	if reader == "" && b.UsesQueueServer(true, endpoint) {
		return queuestore.DefaultReader
	}
	return reader
}

// abandoned reports whether it is certain that no one uses a reader.
func (u usage) abandoned(queue, reader string) bool {
	_, used := u.readers[[2]string{queue, reader}]
	return !used && !u.incomplete
}

// usage returns the users of the queues according to the current deployment and tokens.
func (q *Queues) usage() usage {
	d := q.deployment()
	return usageOf(d, q.validTokens(), q.lookupFor(d))
}

// lookupFor finds the adapters of a deployment, which may be nil.
func (q *Queues) lookupFor(d *config.Deployment) lookupFunc {
	return q.cfg.Adapters.WithAll(cmp.Or(d, &config.Deployment{}).Adapters).Lookup
}

func (q *Queues) deployment() (d *config.Deployment) {
	q.cfg.Deployed.View(func(s *pb.State) { d = q.cfg.Deployed.Of(s) })
	return d
}

// Warnings returns the warnings about the queues and consumers of an application's new deployment,
// which must be qualified.
func (q *Queues) Warnings(d *config.Deployment) []string {
	lookup := q.lookupFor(d)
	var now *deployed.Version
	var before *config.Deployment
	q.cfg.Deployed.View(func(s *pb.State) {
		now, before = q.cfg.Deployed.Now(s), q.cfg.Deployed.OfApplication(s, d.ApplicationName())
	})
	u := usageOf(d, q.validTokens(), lookup)
	if len(unreadQueues(u)) > 0 {
		others := usageOf(config.Union(now.Others(d.ApplicationName())), nil, lookup)
		maps.Copy(u.read, others.read)
		u.incomplete = others.incomplete
	}
	return slices.Concat(unreadQueues(u), renamedReaders(before, d, lookup))
}

func unreadQueues(u usage) (warnings []string) {
	for _, queue := range slices.Sorted(maps.Keys(u.queues)) {
		ports := u.queues[queue].ports
		if len(ports) > 0 && !u.read[queue] && !u.incomplete && queuestore.CheckName(queue) == nil {
			warnings = append(warnings, fmt.Sprintf("warning: queue %s has no reader, so messages from %s will pile up there: "+
				"check the name, add a receive location, or run `fairlead token create NAME --queues %[1]s:get`", queue, users{ports: ports}))
		}
	}
	return warnings
}

// position identifies a broker's record of how far a location has read.
type position struct{ source, reader string }

// renamedReaders warns about each new consumer that replaces another on the same source. This
// applies to every adapter that declares a cursor, regardless of its broker.
func renamedReaders(before, after *config.Deployment, lookup lookupFunc) (warnings []string) {
	if before == nil {
		return nil
	}
	old, now := positionsOf(before, lookup), positionsOf(after, lookup)
	dropped := map[string]string{} // by source
	for p := range old {
		if now[p] == "" {
			dropped[p.source] = max(dropped[p.source], p.reader)
		}
	}
	for p, name := range now {
		if old[p] != "" || dropped[p.source] == "" {
			continue
		}
		l := after.ReceiveLocations[name]
		b, _ := lookup(l.Adapter) // positionsOf has found it
		property, _ := b.Cursor(l.Endpoint)
		text := fmt.Sprintf("warning: receive location %s changes its %s from %s to %s: a new %[2]s starts at the oldest stored message, so messages "+
			"that were already delivered can be delivered again; keep the old name to prevent that", name, property, dropped[p.source], p.reader)
		if b.UsesQueueServer(true, l.Endpoint) {
			text += fmt.Sprintf(". If the change is intended, run `fairlead queue delete %s --reader %s` afterward", b.EmbeddedQueue(true, l.Endpoint), dropped[p.source])
		} else {
			text += ". A new subscription to a JMS topic starts empty instead: the backlog stays in the old one, which grows until you delete it"
		}
		warnings = append(warnings, text)
	}
	slices.Sort(warnings)
	return warnings
}

// positionsOf returns the first location that uses each position.
func positionsOf(d *config.Deployment, lookup lookupFunc) map[position]string {
	all := map[position]string{}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l := d.ReceiveLocations[name]
		b, err := lookup(l.Adapter)
		if err != nil {
			continue
		}
		if reader := readerOf(b, l.Endpoint); reader != "" {
			p := position{fmt.Sprint(l.Adapter, b.SourceProperties(l.Endpoint)), reader}
			all[p] = cmp.Or(all[p], name)
		}
	}
	return all
}
