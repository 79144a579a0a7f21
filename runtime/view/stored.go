package view

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/historypages"
	"github.com/fairlead-io/fairlead/runtime/internal/stored"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

const reasonNotStarted = "it is stored and its delivery has not started, so it cannot be retried, redirected or discarded yet; " +
	"resolve the messages ahead of it first"

// errEnough ends the answer of one node.
var errEnough = errors.New("enough messages")

// eachStored calls take for each message that waits in a store without a fate, from one goroutine at a time. It
// stops asking a node once it has taken more than limit of its messages, unless limit is 0. unlisted has the
// locations that may have further messages, because no node has listed their store.
func (x *items) eachStored(ctx context.Context, q stored.Query, limit int, take func(*api.Message) (bool, error)) (unlisted []string, err error) {
	if x.v.cfg.Stored == nil {
		return nil, nil
	}
	var mu sync.Mutex
	missing := x.storingLocations()
	ask := func(node string) {
		var loaded []string
		taken := 0
		failed := x.v.storedOn(ctx, node, q, func(b stored.Batch) error {
			mu.Lock()
			defer mu.Unlock()
			loaded = append(loaded, b.Loaded...)
			for _, m := range x.withoutFates(b.Messages) {
				if err != nil || limit > 0 && taken > limit {
					return errEnough
				}
				var ok bool
				if ok, err = take(m); ok {
					taken++
				}
			}
			return nil
		})
		if failed != nil && !errors.Is(failed, errEnough) {
			x.v.cfg.Log.Debug("cannot list the stored messages", "of", node, "error", failed)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		for _, location := range loaded {
			delete(missing, location)
		}
	}
	var local sync.WaitGroup
	local.Go(func() { ask(x.v.cfg.Node) })
	x.v.forEachPeer(ask)
	local.Wait()
	return slices.Sorted(maps.Keys(missing)), errors.Join(err, ctx.Err())
}

// storedOn asks one node, and gives up when that falls silent.
func (v *View) storedOn(ctx context.Context, node string, q stored.Query, emit func(stored.Batch) error) error {
	if node == v.cfg.Node {
		return v.cfg.Stored.Each(ctx, q, emit)
	}
	conn, err := v.cfg.Dial(node)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(describeTimeout, cancel)
	defer silence.Stop()
	return stored.EachOn(ctx, conn, q, func(b stored.Batch) error {
		silence.Stop()
		defer silence.Reset(historypages.Timeout)
		return emit(b)
	})
}

// storingLocations returns the enabled locations that store their messages on the queue servers.
func (x *items) storingLocations() map[string]bool {
	names := map[string]bool{}
	if x.deployment == nil {
		return names
	}
	for name, l := range x.deployment.ReceiveLocations {
		if l.Enabled && l.Keep == config.KeepCluster {
			names[name] = true
		}
	}
	return names
}

// withoutFates completes the stored messages that this node's ledger lacks, and drops the others.
func (x *items) withoutFates(messages []api.Message) (waiting []*api.Message) {
	if len(messages) == 0 {
		return nil
	}
	records := make([]tracking.Record, len(messages))
	for i, m := range messages {
		records[i] = tracking.Record{Message: m.ID, Location: m.Location, Key: m.Key}
	}
	known := x.find(records)
	for i := range messages {
		m := &messages[i]
		if _, hasFate := known[m.ID]; hasFate {
			continue
		}
		if x.deployment != nil && !exchange.IsResend(m.Key, m.ID) { // a resent copy or a response may have other ports
			m.Pending = slices.Clone(x.deployment.ReceiveLocations[m.Location].To)
		}
		waiting = append(waiting, m)
	}
	return waiting
}

// eachStoredMatch is eachStored for the messages that a filter may select.
func (x *items) eachStoredMatch(ctx context.Context, f api.MessageFilter, limit int, take func(*api.Message) (bool, error)) (unlisted []string, err error) {
	needsHistory := f.Notice != "" || f.Outcome != "" || f.SHA256 != ""
	if needsHistory || f.State != "" && f.State != api.MessageInFlight {
		return nil, nil
	}
	f.Port, f.Where = "", "" // the nodes do not know the ports
	return x.eachStored(ctx, stored.Query{Filter: f}, limit, take)
}

// selectFromStores adds the matching stored messages to s, and their IDs to seen, unless that has them.
func (x *items) selectFromStores(ctx context.Context, s *selection, seen map[string]bool) (unlisted []string, err error) {
	return x.eachStoredMatch(ctx, s.matcher.Filter, s.matcher.Filter.Limit, func(m *api.Message) (bool, error) {
		if seen[m.ID] {
			return false, nil
		}
		seen[m.ID] = true
		return s.add(*m)
	})
}

// findStored returns those of the messages that wait in a store, by ID.
func (x *items) findStored(ctx context.Context, ids ...string) (found map[string]*api.Message, unlisted []string) {
	found = map[string]*api.Message{}
	if len(ids) == 0 {
		return found, nil
	}
	unlisted, _ = x.eachStored(ctx, stored.Query{IDs: ids}, 0, func(m *api.Message) (bool, error) { // the caller checks ctx
		found[m.ID] = m
		return true, nil
	})
	return found, unlisted
}

// resolveStored corrects the state of unknown messages that are back in their store, as after a failover, and
// returns the others.
func (x *items) resolveStored(ctx context.Context, unknown []*api.Message) []*api.Message {
	ids := make([]string, len(unknown))
	for i, m := range unknown {
		ids[i] = m.ID
	}
	found, unlisted := x.findStored(ctx, ids...)
	for _, m := range unknown {
		if w := found[m.ID]; w != nil {
			m.State, m.Node, m.Pending, m.Reason, m.ReasonCode = w.State, w.Node, w.Pending, w.Reason, w.ReasonCode
		} else if slices.Contains(unlisted, m.Location) {
			m.State, m.Reason = api.MessageInDoubt, "it may be waiting in the store of its location, which no node has loaded"
		}
	}
	return slices.DeleteFunc(unknown, isKnown)
}

// explainUnlisted describes the unlisted locations that the caller may see, and that a filter selects.
func explainUnlisted(ctx context.Context, f *api.MessageFilter, unlisted []string) (warnings []string) {
	for _, location := range unlisted {
		if selectsVisible(ctx, f, location) {
			warnings = append(warnings, fmt.Sprintf("the messages that location %s has stored cannot be listed until an up-to-date node has loaded its store", location))
		}
	}
	return warnings
}

func selectsVisible(ctx context.Context, f *api.MessageFilter, location string) bool {
	return api.ApplicationsWith(ctx, appname.View).Owns(location) && selectsLocation(f.Location, requestOf(f).GetApplications(), location)
}
