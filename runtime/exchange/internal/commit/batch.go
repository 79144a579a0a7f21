package commit

import (
	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// batch collects the requests that go into one ledger entry.
type batch struct {
	requests       []request
	changes, bytes int
}

func (b *batch) add(p request) {
	b.requests = append(b.requests, p)
	b.changes += len(p.changes)
	for _, change := range p.changes {
		b.bytes += sizeHint(change)
	}
	for _, record := range p.records {
		b.bytes += len(record)
	}
}

// sizeHint estimates the encoded size of a change. Only rare kinds, such as suspensions, can be
// large.
func sizeHint(change *pb.FateChange) int {
	switch k := change.GetChange().(type) {
	case *pb.FateChange_Intend:
		return 128 + len(change.GetKey()) + 32*len(k.Intend.GetPorts())
	case *pb.FateChange_Delivered, *pb.FateChange_Settled, *pb.FateChange_Forget:
		return 128 + len(change.GetKey())
	}
	return proto.Size(change)
}

func (b *batch) allChanges() []*pb.FateChange {
	changes := make([]*pb.FateChange, 0, max(b.changes, len(b.requests)))
	for _, p := range b.requests {
		changes = append(changes, p.changes...)
	}
	return changes
}

func (b *batch) allRecords() (records [][]byte) {
	for _, p := range b.requests {
		records = append(records, p.records...)
	}
	return records
}

func (b *batch) full() bool { return b.changes >= MaxBatch || b.bytes >= maxBatchBytes }

// Split divides changes into groups that each fit in one ledger entry.
func Split(changes []*pb.FateChange) (groups [][]*pb.FateChange) {
	var b batch
	for i := range changes {
		b.add(request{changes: changes[i : i+1]})
		if b.full() || i == len(changes)-1 {
			groups = append(groups, b.allChanges())
			b = batch{}
		}
	}
	return groups
}
