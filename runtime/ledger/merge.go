package ledger

import (
	"slices"

	"google.golang.org/protobuf/proto"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// mergeWindow is the number of recent runs that a change may join. It limits the cost of a batch
// whose changes all differ.
const mergeWindow = 16

// MergeChanges returns changes with the same effect, in which those that differ only in key and
// message ID are combined. The changes of each key keep their order. MergeChanges does not modify
// its argument.
func MergeChanges(changes []*pb.FateChange) []*pb.FateChange {
	var runs []*pb.FateChange
	var cloned []bool // by index in runs
	// latest has the index of each key's last run. It ignores locations, because a TakeOver changes
	// its key in two of them.
	latest := make(map[string]int, len(changes))
	for _, c := range changes {
		at := max(latest[c.GetKey()], len(runs)-mergeWindow)
		for at < len(runs) && !canJoin(runs[at], c) {
			at++
		}
		for key := range runItems(c) {
			latest[key] = at
		}
		if at == len(runs) {
			runs = append(runs, c)
			cloned = append(cloned, false)
			continue
		}
		if !cloned[at] {
			runs[at] = proto.CloneOf(runs[at])
			cloned[at] = true
		}
		joinRun(runs[at], c)
	}
	return runs
}

func joinRun(run, c *pb.FateChange) {
	if run.More == nil {
		run.More = &pb.MoreItems{}
	}
	run.More.Keys = append(run.More.Keys, c.Key)
	if intent := c.GetIntend(); intent != nil {
		run.More.MessageIds = append(run.More.MessageIds, intent.MessageId)
	}
}

// canJoin reports whether c is the run's change for one more item. It compares fields directly,
// because reflection is too slow to use on every message. A test fails if a field is left out.
func canJoin(run, c *pb.FateChange) bool {
	sameScope := run.GetLocation() == c.GetLocation() && run.GetToken() == c.GetToken()
	if !sameScope || c.GetMore() != nil {
		return false
	}
	switch {
	case c.GetIntend() != nil:
		return run.GetIntend() != nil && sameIntent(run.GetIntend(), c.GetIntend())
	case c.GetDelivered() != nil:
		return run.GetDelivered() != nil && sameDelivered(run.GetDelivered(), c.GetDelivered())
	case c.GetSettled() != nil:
		return run.GetSettled() != nil
	case c.GetForget() != nil:
		return run.GetForget() != nil
	}
	return false
}

// sameIntent ignores the message ID. Outputs, failures and requests belong to one message, so only
// their pointers are compared.
func sameIntent(a, b *pb.Intend) bool {
	return a.Content == b.Content &&
		a.Likeness == b.Likeness &&
		a.OrderKey == b.OrderKey &&
		a.KeptOn == b.KeptOn &&
		a.Steps == b.Steps &&
		a.Gap == b.Gap &&
		a.LostId == b.LostId &&
		a.Output == b.Output &&
		a.Failure == b.Failure &&
		a.Request == b.Request &&
		slices.Equal(a.Ports, b.Ports) &&
		slices.Equal(a.Unsent, b.Unsent) &&
		sameSeeds(a.Seeds, b.Seeds)
}

func sameSeeds(a, b *pb.DeliverySeeds) bool {
	if a == nil || b == nil {
		return a == b
	}
	return slices.EqualFunc(a.Overrides, b.Overrides, func(x, y *pb.DeliverySeeds_Override) bool {
		return x.GetPort() == y.GetPort() && x.GetSeed() == y.GetSeed()
	})
}

func sameDelivered(a, b *pb.Delivered) bool {
	return a.Destination == b.Destination &&
		a.Reply == b.Reply &&
		slices.Equal(a.Ports, b.Ports)
}
