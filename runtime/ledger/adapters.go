package ledger

import (
	"fmt"
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// The ledger records which adapter binaries were pushed and which nodes have them, never their content.

// VersionOfAdapterStores is the first version in which a node can have several binaries of an adapter.
const VersionOfAdapterStores = 7

const maxPushedAdapters = 1000

// pushAdapter replaces the list instead of modifying it, so that readers can keep it.
func (m *Machine) pushAdapter(o *pb.PushAdapter) error {
	added := o.GetAdapter()
	if added == nil || m.s.Version < VersionOfAdapterStores {
		return fmt.Errorf("%w: adapter push at ledger version %d", ErrIllegal, m.s.Version)
	}
	unused := o.GetUnused()
	if o.GetSeen() != LastEvent(m.s) {
		unused = nil // they may have been pinned or pushed again since
	}
	kept := slices.DeleteFunc(slices.Clone(m.s.PushedAdapters), func(a *pb.PushedAdapter) bool {
		replaced := a.GetName() == added.GetName() && a.GetSha256() == added.GetSha256()
		return replaced || slices.Contains(unused, a.GetSha256())
	})
	if len(kept) >= maxPushedAdapters {
		return fmt.Errorf("%w: a cluster can have at most %d pushed binaries", ErrIllegal, maxPushedAdapters)
	}
	kept = append(kept, added)
	m.s.PushedAdapters = kept
	text := fmt.Sprintf("adapter %s %.100s, SHA-256 %s", added.GetName(), added.GetVersion(), added.GetSha256())
	m.event(&pb.Event{Kind: "adapter-pushed", GapMs: -1, Text: text})
	return nil
}

// setAdapterStore records a node's stored binaries. Its events also prompt placement.
func (m *Machine) setAdapterStore(session *pb.Session, now *pb.AdapterStore) {
	if m.s.Version < VersionOfAdapterStores {
		return
	}
	before := session.GetAdapterStore()
	session.AdapterStore = now
	for _, a := range now.GetBinaries() {
		isSame := func(b *pb.AdapterInfo) bool { return b.GetSha256() == a.GetSha256() }
		if !slices.ContainsFunc(before.GetBinaries(), isSame) {
			text := fmt.Sprintf("%s has adapter %s %.100s (%.12s)", session.Node, a.GetName(), a.GetVersion(), a.GetSha256())
			m.event(&pb.Event{Kind: "adapter-stored", Node: session.Node, GapMs: -1, Text: text})
		}
	}
	for _, sum := range sortedKeys(now.GetProblems()) {
		if before.GetProblems()[sum] == "" {
			text := fmt.Sprintf("%s cannot use binary %.12s: %s", session.Node, sum, now.GetProblems()[sum])
			m.event(&pb.Event{Kind: "adapter-refused", Node: session.Node, GapMs: -1, Text: text})
		}
	}
}

// AdapterOn returns the binary that a node runs for an adapter, or nil. pinned lists the checksums
// that the deployment allows, and is empty if it has no pin.
func AdapterOn(session *pb.Session, name string, pinned []string) *pb.AdapterInfo {
	for _, a := range session.GetAdapters() {
		allowed := len(pinned) == 0 || slices.Contains(pinned, a.GetSha256())
		if a.GetName() == name && allowed {
			return a
		}
	}
	for _, sum := range pinned {
		for _, a := range session.GetAdapterStore().GetBinaries() {
			if a.GetName() == name && a.GetSha256() == sum {
				return a
			}
		}
	}
	return nil
}
