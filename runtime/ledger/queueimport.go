package ledger

import (
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// IsImportingQueues reports whether the embedded queues are still closed after a restore or a
// recovery.
func IsImportingQueues(s *pb.State) bool {
	return s.GetQueueImport() != nil && s.GetQueueImport().GetFinishedAtMs() == 0
}

func (m *Machine) decideQueueImport(d *pb.DecideQueueImport) error {
	was := m.s.GetQueueImport()
	switch {
	case len(was.GetAwaited()) == 0:
		return fmt.Errorf("decide on the import of queues: %w", ErrStale)
	case d.GetGeneration() == "":
		m.s.QueueImport = &pb.QueueImport{Generation: was.GetGeneration(), FinishedAtMs: max(m.at, 1)}
	default:
		m.s.QueueImport = &pb.QueueImport{Generation: d.GetGeneration(), Node: was.GetNode(), Survivor: was.GetSurvivor(), Expected: was.GetExpected()}
	}
	return nil
}

func (m *Machine) finishQueueImport(f *pb.FinishQueueImport) error {
	if !IsImportingQueues(m.s) {
		return fmt.Errorf("finish the import of queues: %w", ErrStale)
	}
	was := m.s.QueueImport
	m.s.QueueImport = &pb.QueueImport{Generation: was.GetGeneration(), Survivor: was.GetSurvivor(), FinishedAtMs: max(m.at, 1), Lost: f.GetLost()}
	return nil
}
