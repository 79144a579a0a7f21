package keptdump

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// hold is a [kept.Hold] on this node or on another.
type hold interface {
	List() ([]kept.HeldItem, error)
	Export(index int, w io.Writer) error
	Release()
}

type localHold struct{ *kept.Hold }

func (h localHold) List() ([]kept.HeldItem, error) { return h.Items(), nil }

// disk is one node's part of a backup.
type disk struct {
	open  func(context.Context) (hold, error)
	hold  hold
	items []kept.HeldItem
	err   error // why the items are unknown; the node is not asked again
}

// Collector writes a dump. Not safe for concurrent use.
type Collector struct {
	disks map[string]*disk // by node
}

// NewCollector returns a collector for this node's store and those of the cluster's other nodes. The
// caller must release it.
func NewCollector(self string, store *kept.Store, nodes []string, dial func(node string) (grpc.ClientConnInterface, error)) *Collector {
	c := &Collector{disks: map[string]*disk{}}
	for _, node := range nodes {
		c.disks[node] = &disk{open: func(ctx context.Context) (hold, error) {
			conn, err := dial(node)
			if err != nil {
				return nil, err
			}
			return holdRemote(ctx, conn)
		}}
	}
	c.disks[self] = &disk{open: func(context.Context) (hold, error) { return localHold{store.Hold()}, nil }}
	return c
}

// Cut holds every item that is on a disk while snapshot runs, so that deliveries can continue during
// Write. The last call counts, and its ctx must last until Write returns.
func (c *Collector) Cut(ctx context.Context, snapshot func() error) error {
	c.Release()
	c.each(func(d *disk) { d.hold, d.err = d.open(ctx) })
	err := snapshot()
	c.each(func(d *disk) { d.items, d.err = d.hold.List() })
	return err
}

func (c *Collector) each(step func(*disk)) {
	var steps sync.WaitGroup
	for _, d := range c.disks {
		if d.err == nil {
			steps.Go(func() { step(d) })
		}
	}
	steps.Wait()
}

// Release ends the holds.
func (c *Collector) Release() {
	for _, d := range c.disks {
		if d.hold != nil {
			d.hold.Release()
		}
		d.hold = nil
		d.items = nil
	}
}

// Report describes the content that a dump lacks.
type Report struct {
	// Missing content is on a node that could not provide it.
	Missing []string
	// Lost content is no longer anywhere in the cluster, so no backup can have it.
	Lost []string
}

// Write writes the items that the snapshot of the cut needs. It returns an error only if w fails.
func (c *Collector) Write(w io.Writer, snapshot *pb.State) (r Report, _ error) {
	out := &writer{w: w}
	index := Index{}
	failed := map[string]int{}
	causes := map[string]error{}
	for node, d := range c.disks {
		causes[node] = d.err
		for i, held := range d.items {
			item, needed := describe(held, node, snapshot)
			if !needed {
				continue
			}
			switch err := out.item(item, func(w io.Writer) error { return d.hold.Export(i, w) }); {
			case out.err != nil:
				return r, out.err
			case err != nil:
				failed[node]++
				causes[node] = cmp.Or(causes[node], fmt.Errorf("message %s: %w", held.Message, err))
			default:
				index.add(item)
			}
		}
	}
	for node, count := range index.Lacking(snapshot) {
		failed[node] = max(failed[node], count)
	}
	for _, node := range slices.Sorted(maps.Keys(failed)) {
		text := fmt.Sprintf("The backup lacks content that was stored only on node %s (undelivered messages: %d): ", node, failed[node])
		if cause := causes[node]; cause != nil {
			r.Missing = append(r.Missing, text+cause.Error())
		} else {
			r.Lost = append(r.Lost, text+"the cluster no longer has it; see `fairlead message list`")
		}
	}
	return r, nil
}

// describe finds an item's fate. An item is not needed if its node has yet to notice that it is finished.
func describe(held kept.HeldItem, node string, s *pb.State) (item Item, needed bool) {
	item = Item{Record: held.Record, Key: held.Key}
	fates := s.GetLocations()[held.Record].GetFates()
	switch own := fates[held.Key]; {
	case own.GetMessageId() == held.Message, own.GetKeptOn() == node:
		item.Fate = held.Key
	case own == nil && fates[held.Owner] != nil:
		item.Fate = held.Owner
	}
	return item, item.Fate != "" || !held.Known
}
