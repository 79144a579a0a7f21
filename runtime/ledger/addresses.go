package ledger

import (
	"fmt"
	"maps"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// versionOfAddresses is the first version with claims on floating addresses.
const versionOfAddresses = 5

// setAddresses claims and releases floating addresses. See runtime/node/internal/addresses for the
// safety argument.
func (m *Machine) setAddresses(a *pb.SetAddresses) error {
	if m.s.Version < versionOfAddresses {
		return fmt.Errorf("%w: floating addresses at version %d", ErrIllegal, m.s.Version)
	}
	s := m.live(a.GetIncarnation())
	for _, address := range a.GetClaim() {
		if s == nil {
			return fmt.Errorf("claim address %s: %w", address, ErrFenced)
		}
		if c := m.s.Addresses[address]; c != nil && c.Incarnation != s.Incarnation {
			return fmt.Errorf("claim address %s: node %s may still have it: %w", address, c.Node, ErrStale)
		}
	}
	for address, index := range a.GetRelease() {
		if m.s.Addresses[address].GetIndex() == index {
			delete(m.s.Addresses, address)
		}
	}
	for _, address := range a.GetClaim() {
		if m.s.Addresses == nil {
			m.s.Addresses = map[string]*pb.AddressClaim{}
		}
		// A repeated claim gets a new index, so that a delayed release cannot end it.
		m.s.Addresses[address] = &pb.AddressClaim{Incarnation: s.Incarnation, Node: s.Node, Index: m.index}
	}
	return nil
}

// releaseAddressesOf ends the claims of an incarnation whose death is proved. That is safe because
// the guardian, or the restarted node, unbinds the addresses before it presents the proof.
func (m *Machine) releaseAddressesOf(incarnation string) {
	maps.DeleteFunc(m.s.Addresses, func(_ string, c *pb.AddressClaim) bool { return c.Incarnation == incarnation })
}
