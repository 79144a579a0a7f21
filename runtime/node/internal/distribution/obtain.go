package distribution

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/bincopy"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

const (
	// prepareWithin limits how long a deployment waits for the nodes to get its binaries.
	prepareWithin = 20 * time.Second
	pollEvery     = 20 * time.Millisecond
)

var errNoSource = errors.New("the binary is neither in an adapter directory nor on another node")

// obtain makes a binary usable on this node.
func (d *Distributor) obtain(ctx context.Context, k key) error {
	if !d.mayRun(k) || !d.cfg.Store.Has(k.sum, k.fileName()) {
		var err error
		if local := d.findLocal(k); local != "" {
			err = d.copyLocal(k, local)
		} else {
			err = d.fetch(ctx, k)
		}
		if err != nil {
			return err
		}
	}
	return d.load(ctx, k)
}

// findLocal returns the path of a binary that an administrator has put on this machine, or "".
func (d *Distributor) findLocal(k key) string {
	installed, _ := d.cfg.Adapters.Lookup(k.name)
	var paths []string
	for _, dir := range d.cfg.Node.AdapterDirs {
		paths = append(paths, filepath.Join(dir, k.fileName()))
	}
	if installed.SHA256 == k.sum {
		paths = append(paths, installed.Path, installed.Copy)
	}
	for _, path := range paths {
		if bincopy.HasChecksum(path, k.sum) {
			return path
		}
	}
	return ""
}

func (d *Distributor) copyLocal(k key, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return d.put(k, info.Size(), f, false)
}

// fetch copies a pushed binary from the first node that has it intact.
func (d *Distributor) fetch(ctx context.Context, k key) error {
	c := d.cluster()
	push := c.pushOf(k)
	if !d.cfg.Node.AdapterPush || !fits(push, d.platform) {
		return errNoSource
	}
	failed := errNoSource
	for _, n := range c.nodes {
		if n.GetNode() == d.cfg.Node.Name || !n.stores(k) {
			continue
		}
		err := d.put(k, push.GetSize(), d.readFrom(ctx, n.GetNode(), k.sum), true)
		if err == nil {
			return nil
		}
		failed = fmt.Errorf("fetch from %s: %w", n.GetNode(), err)
	}
	return failed
}

// Prepare asks the nodes to get the binaries of a deployment before it is validated and committed.
// Otherwise an owner that is a moment slower than another node would lose its hosts. Validation
// reports what is still missing. A pin without checksums stands for the installed binary.
func (d *Distributor) Prepare(ctx context.Context, pins config.Pins) {
	keys := keysOf(pins)
	for adapter, pin := range pins {
		if len(pin.SHA256) == 0 {
			keys = append(keys, key{name: adapter})
		}
	}
	if len(keys) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, prepareWithin)
	defer cancel()
	d.obtainEverywhere(ctx, keys[:min(len(keys), maxRequested)], func(n node) bool {
		for adapter, pin := range pins {
			if ledger.AdapterOn(n.Session, adapter, pin.SHA256) == nil {
				return true
			}
		}
		return false
	})
}

// obtainEverywhere asks this node and the members that lack something. It returns when this node's
// replica shows their results.
func (d *Distributor) obtainEverywhere(ctx context.Context, keys []key, lacks func(node) bool) {
	c := d.cluster()
	r := &peerpb.ObtainAdaptersRequest{After: c.event}
	for _, k := range keys {
		r.Binaries = append(r.Binaries, &peerpb.ObtainAdaptersRequest_Binary{Name: k.name, Sha256: k.sum})
	}
	var asking sync.WaitGroup
	defer asking.Wait()
	for _, n := range c.nodes {
		waiting := !n.isWitness() && lacks(n)
		if !waiting && n.GetNode() != d.cfg.Node.Name {
			continue
		}
		asking.Go(func() {
			if err := d.obtainOn(ctx, n.GetNode(), r); err != nil {
				d.cfg.Log.Warn("a node has not confirmed its adapter binaries", "peer", n.GetNode(), "error", err)
			}
		})
	}
}

func (d *Distributor) obtainOn(ctx context.Context, node string, r *peerpb.ObtainAdaptersRequest) error {
	if node == d.cfg.Node.Name {
		return d.obtainHere(ctx, r)
	}
	client, err := d.client(node)
	if err != nil {
		return err
	}
	reply, err := client.Obtain(ctx, r)
	if err != nil {
		return err
	}
	return d.cfg.Ledger.WaitApplied(ctx, reply.GetIndex())
}

// obtainHere loads the installed adapters of the given names. It then has Run try the binaries that
// have a checksum, and waits for it.
func (d *Distributor) obtainHere(ctx context.Context, r *peerpb.ObtainAdaptersRequest) error {
	if err := d.cfg.Ledger.WaitApplied(ctx, r.GetAfter()); err != nil {
		return err
	}
	var names []string
	for _, b := range r.GetBinaries() {
		names = append(names, b.GetName())
	}
	if err := d.cfg.Adapters.Load(ctx, adapterinfo.Named(names...)); err != nil {
		return err
	}
	var keys []key
	for _, b := range r.GetBinaries() {
		if k := (key{b.GetName(), b.GetSha256()}); k.valid() {
			d.request(k)
			keys = append(keys, k)
		}
	}
	select {
	case d.wake <- struct{}{}:
	default:
	}
	for slices.ContainsFunc(keys, d.isUntried) {
		if !pause.For(ctx, pollEvery) {
			return ctx.Err()
		}
	}
	return d.publish(ctx)
}

// isUntried reports whether a missing binary has had no attempt since it was last requested.
func (d *Distributor) isUntried(k key) bool {
	if d.has(k) {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failures[k].began.Before(d.requested[k])
}
