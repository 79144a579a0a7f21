package delivery

import pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"

// gap reports whether a restore or a recovery may have lost the record of the message's sends.
func (f *itemFate) gap() pb.FateDetails_Gap {
	if f.part != nil {
		return f.part.log.item.gap()
	}
	return f.current().GetGap()
}

// gapProgress returns the changes that put a new intent's sends in doubt, if the lost part of the
// ledger may have had the same intent.
func (f *itemFate) gapProgress(ports []string) (changes []*pb.FateChange) {
	gap := f.gap()
	state := pb.Progress_NONE
	if gap == pb.FateDetails_NONE || !f.hasProgress() {
		return nil
	}
	if gap == pb.FateDetails_RESUMED {
		state = pb.Progress_RESUMED
	}
	f.markInDoubt()
	for _, port := range ports {
		changes = append(changes, f.progress(port, state, ""))
	}
	return changes
}
