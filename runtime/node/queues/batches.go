package queues

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// maxBatches is how many batches one request lists or closes.
const maxBatches = 1000

var _ api.BatchManager = (*Manager)(nil)

// batchPorts returns the ports that have batches, by store. d may be nil.
func batchPorts(d *config.Deployment) map[string]string {
	ports := map[string]string{}
	for name, p := range cmp.Or(d, &config.Deployment{}).SendPorts {
		if p.Batch.Store != "" {
			ports[p.Batch.Store] = name
		}
	}
	return ports
}

func checkBatchPort(d *config.Deployment, port string) error {
	if d == nil || d.SendPorts[port].Batch.Store == "" {
		return api.NotFound("there is no send port %q with a batch section; see `fairlead port batch list`", port)
	}
	return nil
}

// ListBatches implements api.BatchManager.
func (m *Manager) ListBatches(ctx context.Context, port string) (*apitypes.BatchList, error) {
	return m.BatchesIn(ctx, api.ApplicationSet{All: true}, port)
}

// BatchesIn is like ListBatches for some applications.
func (m *Manager) BatchesIn(ctx context.Context, applications api.ApplicationSet, port string) (*apitypes.BatchList, error) {
	d, list := m.queues.deployment(), &apitypes.BatchList{Batches: []apitypes.Batch{}}
	ports := batchPorts(d)
	if port != "" {
		if err := checkBatchPort(d, port); err != nil {
			return nil, err
		}
		ports = map[string]string{d.SendPorts[port].Batch.Store: port}
	}
	maps.DeleteFunc(ports, func(_, port string) bool { return !applications.Owns(port) })
	if len(ports) == 0 {
		return list, nil
	}
	return manage(ctx, m, func(ctx context.Context, c connection) (*apitypes.BatchList, error) {
		for _, store := range slices.Sorted(maps.Keys(ports)) {
			view, ids, err := batchstore.Inspect(ctx, c.js, store)
			if err == nil {
				err = addBatches(ctx, list, ports[store], view, ids, false)
			}
			if err != nil {
				return nil, err
			}
		}
		return list, nil
	})
}

func addBatches(ctx context.Context, list *apitypes.BatchList, port string, view *batchstore.View, ids []string, onlyOpen bool) error {
	for ; len(ids) > 0 && len(list.Batches) < maxBatches; ids = ids[1:] {
		b, err := view.Info(ctx, ids[0])
		if err != nil {
			return err
		}
		if b == nil || onlyOpen && b.Reason != "" {
			continue
		}
		shown := apitypes.Batch{ID: b.ID, Port: port, Group: mask.Text(b.Group), Messages: b.Count, Bytes: b.Bytes, Opened: b.Opened, Due: b.Due, Reason: b.Reason}
		if b.Reason != "" {
			shown.Closed = &b.Closed
		}
		list.Batches = append(list.Batches, shown)
	}
	list.Omitted += len(ids)
	slices.SortFunc(list.Batches, func(a, b apitypes.Batch) int { return cmp.Or(cmp.Compare(a.Port, b.Port), a.Opened.Compare(b.Opened)) })
	return nil
}

// CloseBatches implements api.BatchManager.
func (m *Manager) CloseBatches(ctx context.Context, port string, r apitypes.BatchClose) (*apitypes.BatchList, error) {
	d, list := m.queues.deployment(), &apitypes.BatchList{Batches: []apitypes.Batch{}}
	if d == nil {
		return nil, checkBatchPort(d, port)
	}
	p := d.SendPorts[port]
	if err := cmp.Or(api.Authorize(ctx, api.Target{Host: p.Host, Group: d.GroupOf(p.Host)}), checkBatchPort(d, port)); err != nil {
		return nil, err
	}
	return manage(ctx, m, func(ctx context.Context, c connection) (*apitypes.BatchList, error) {
		view, ids, err := batchstore.Inspect(ctx, c.js, p.Batch.Store)
		if r.ID != "" {
			ids = slices.DeleteFunc(ids, func(id string) bool { return id != r.ID })
		}
		if err == nil {
			err = addBatches(ctx, list, port, view, ids, true)
		}
		switch {
		case err == nil && len(list.Batches) == 0 && r.ID != "":
			return nil, api.NotFound("send port %s has no open batch %q; see `fairlead port batch list %[1]s`", port, r.ID)
		case err != nil || len(list.Batches) == 0:
			return list, err
		}
		text := port + ": " + cmp.Or(r.ID, "all open batches")
		if err := m.recordAbout(ctx, ledger.NoteBatchClosed, &pb.Subject{Kind: "port", Name: port}, text); err != nil {
			return nil, err
		}
		var open []string
		for _, b := range list.Batches {
			open = append(open, b.ID)
		}
		return list, requestClose(ctx, view, open)
	})
}

func requestClose(ctx context.Context, view *batchstore.View, ids []string) error {
	var requests errgroup.Group
	requests.SetLimit(maxLookups)
	for _, id := range ids {
		requests.Go(func() error { return view.RequestClose(ctx, id) })
	}
	return requests.Wait()
}

// checkBatches rejects a deployment that leaves stored batches without a port. A batch can still
// open after the check, and a node without a queue server cannot check. An alert covers both cases.
func (q *Queues) checkBatches(next *config.Deployment) error {
	before, after := batchPorts(q.deployment()), batchPorts(next.Qualified())
	for _, store := range slices.Sorted(maps.Keys(before)) {
		if after[store] != "" || appname.Of(store) != next.ApplicationName() || q.server.Load() == nil {
			continue
		}
		ids, err := manage(context.Background(), q.Manager(), func(ctx context.Context, c connection) ([]string, error) {
			_, ids, err := batchstore.Inspect(ctx, c.js, store)
			return ids, err
		})
		if err != nil {
			return api.Unavailable("cannot check whether send port %s still has batches: %v", before[store], err)
		}
		if len(ids) > 0 {
			return api.Conflict("send port %s still has undelivered batches (%d): to rename it, set `store: %s` in its batch section; "+
				"to remove it or its batch section, stop sending to it, run `fairlead port batch close %[1]s`, and deploy again once they are delivered", before[store], len(ids), appname.Local(store))
		}
	}
	return nil
}
