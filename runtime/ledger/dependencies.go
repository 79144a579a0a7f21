package ledger

import (
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// versionOfDependencies is the first version in which nodes report on host dependencies.
const versionOfDependencies = 6

// setDependencies records the results of a node's depends_on checks. Each change adds an event,
// which makes the leader review the placement of groups, and the node review what it runs.
func (m *Machine) setDependencies(c *pb.SetDependencies) error {
	if m.s.Version < versionOfDependencies {
		return fmt.Errorf("%w: host dependencies at version %d", ErrIllegal, m.s.Version)
	}
	s := m.live(c.GetIncarnation())
	if s == nil {
		return fmt.Errorf("report dependencies of %s: %w", c.GetIncarnation(), ErrFenced)
	}
	for _, id := range sortedKeys(s.Dependencies) {
		if was := s.Dependencies[id]; was.GetError() != "" && c.Dependencies[id].GetError() == "" {
			text := was.GetName()
			if c.Dependencies[id] == nil {
				text += " is no longer required"
			}
			m.event(&pb.Event{Kind: "dependency-met", Node: s.Node, Host: was.GetHost(), Text: text})
		}
	}
	for _, id := range sortedKeys(c.Dependencies) {
		if is := c.Dependencies[id]; is.GetError() != "" && s.Dependencies[id].GetError() == "" {
			m.event(&pb.Event{Kind: "dependency-failed", Node: s.Node, Host: is.GetHost(), Text: is.GetName() + ": " + is.GetError()})
		}
	}
	s.Dependencies = c.GetDependencies()
	return nil
}

func hasFailedDependency(s *pb.Session) bool {
	for _, d := range s.GetDependencies() {
		if d.GetError() != "" {
			return true
		}
	}
	return false
}
