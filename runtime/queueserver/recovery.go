package queueserver

import (
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
)

// Decision is what becomes of the queue servers' stores after a recovery.
type Decision int

const (
	// Wait means that a majority of the former servers may still return. No server runs meanwhile,
	// because empty servers could outvote those that have the queues.
	Wait Decision = iota
	// Keep means that a majority has returned, and with it every confirmed message.
	Keep
	// Rebuild means that too many servers have been replaced, so the survivor's replicas are imported.
	Rebuild
)

// Decide compares the live servers with the former ones, which are given as peer IDs.
func (s *Server) Decide(former []string) Decision {
	var returned, replaced int
	for _, p := range s.cfg.Peers() {
		switch {
		case !p.Alive:
		case slices.Contains(former, PeerID(p.Name)): // the name includes the disk
			returned++
		default:
			replaced++
		}
	}
	switch {
	case returned >= majority(former):
		return Keep
	case len(former)-replaced < majority(former), s.cfg.Servers == 1:
		return Rebuild
	}
	return Wait
}

func majority(servers []string) int { return len(servers)/2 + 1 }

// awaitError explains the decision Wait.
func (i Import) awaitError() error {
	needed := majority(i.Awaited)
	return fmt.Errorf("is waiting until %d of the %d former queue servers are up with their data; "+
		"if their disks are lost, replace at least %d of them to rebuild the queues from node %s",
		needed, len(i.Awaited), len(i.Awaited)-needed+1, i.Node)
}

// PeerID returns JetStream's ID for a server name.
func PeerID(name string) string { return natsstore.PeerID(name) }
