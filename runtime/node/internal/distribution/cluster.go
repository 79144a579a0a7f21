package distribution

import (
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
)

// publishWithin is the timeout for recording the node's adapters.
const publishWithin = 5 * time.Second

// cluster is a snapshot of what the ledger knows about binaries.
type cluster struct {
	// nodes are the running nodes, sorted by name.
	nodes  []node
	pushed []*pb.PushedAdapter
	// event is the index of the latest event.
	event uint64
	// applied is the index of the latest command. Loading an installed adapter causes no event.
	applied uint64
}

// node has the parts of a session that concern adapters.
type node struct{ *pb.Session }

func (d *Distributor) cluster() (c cluster) {
	d.cfg.Ledger.View(func(s *pb.State) {
		c.pushed = s.GetPushedAdapters()
		c.event = ledger.LastEvent(s)
		c.applied = s.GetIndex()
		sessions := planning.NewestSessions(s)
		for _, name := range slices.Sorted(maps.Keys(sessions)) {
			from := sessions[name] // these fields are replaced, never modified
			c.nodes = append(c.nodes, node{&pb.Session{
				Node: name, Role: from.GetRole(), Adapters: from.GetAdapters(), AdapterStore: from.GetAdapterStore(),
			}})
		}
	})
	return c
}

func (c cluster) members() []node {
	return slices.DeleteFunc(slices.Clone(c.nodes), node.isWitness)
}

// pushOf returns the record of a binary's push, or nil.
func (c cluster) pushOf(k key) *pb.PushedAdapter {
	for _, a := range c.pushed {
		if keyOfPushed(a) == k {
			return a
		}
	}
	return nil
}

func (n node) isWitness() bool { return n.GetRole() == "witness" }

func (n node) has(k key) bool { return ledger.AdapterOn(n.Session, k.name, []string{k.sum}) != nil }

func (n node) stores(k key) bool {
	return slices.ContainsFunc(n.GetAdapterStore().GetBinaries(), func(a *pb.AdapterInfo) bool { return a.GetSha256() == k.sum })
}

// scriptPlatform is the platform of a file that names its interpreter.
const scriptPlatform = "unix"

// fits reports whether a binary was pushed for a node's platform. a may be nil.
func fits(a *pb.PushedAdapter, platform string) bool {
	if a.GetPlatform() == scriptPlatform {
		return !strings.HasPrefix(platform, "windows/")
	}
	return a != nil && a.GetPlatform() == platform
}

// Describe adds the node's adapters to its session.
func (d *Distributor) Describe(s *pb.Session) {
	s.Adapters = infosOf(d.cfg.Adapters.List())
	s.AdapterStore = &pb.AdapterStore{
		Platform: d.platform, AcceptsPushes: d.cfg.Node.AdapterPush, Binaries: infosOf(d.cfg.Adapters.Stored()), Problems: map[string]string{},
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for k, f := range d.failures {
		if f.err != nil {
			s.AdapterStore.Problems[k.sum] = fmt.Sprintf("%.500s", strings.ToValidUTF8(mask.Text(f.err.Error()), "?"))
		}
	}
}

func infosOf(binaries []handler.Binary) (all []*pb.AdapterInfo) {
	for _, b := range binaries {
		if b.Err == nil {
			all = append(all, &pb.AdapterInfo{
				Name: b.Name, Version: b.Version, Sha256: b.SHA256,
				Os: runtime.GOOS, ReceivePaths: b.LocalPaths(true), SendPaths: b.LocalPaths(false),
				DeliveryIds: b.Send != nil && b.Send.DeliveryIDs,
			})
		}
	}
	return all
}

// publish updates the node's adapters in the ledger, where placement and the status read them.
func (d *Distributor) publish(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, publishWithin)
	defer cancel()
	select {
	case d.publishing <- struct{}{}:
		defer func() { <-d.publishing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	incarnation := d.cfg.Incarnation()
	now := &pb.Session{}
	d.Describe(now)
	var recorded *pb.Session
	d.cfg.Ledger.View(func(s *pb.State) {
		if session := s.GetSessions()[incarnation]; session != nil && !session.GetExpired() {
			recorded = &pb.Session{Adapters: session.GetAdapters(), AdapterStore: session.GetAdapterStore()}
		}
	})
	if recorded == nil || proto.Equal(now, recorded) {
		return nil
	}
	now.Node = d.cfg.Node.Name
	now.Incarnation = incarnation
	now.Machine = ledger.MachineVersion
	// Without Seen, this can only update a session, never create one.
	return d.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_Register{Register: &pb.Register{Session: now}}})
}
