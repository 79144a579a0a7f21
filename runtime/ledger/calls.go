package ledger

import (
	"slices"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// changeResults calls change for the progress at each pending port that has responded.
func changeResults(f *pb.Fate, change func(*pb.Progress)) {
	if len(f.Results()) == 0 {
		return
	}
	changeDetails(f, func(d *pb.FateDetails) {
		for _, p := range d.Progress {
			if p.Result != nil && slices.Contains(f.Pending, p.Port) {
				change(p)
			}
		}
	})
}

// resumeResults resumes a message's results. If port is set, they are sent only there, and resumeResults
// returns the pending ports that remain on their behalf. Naming a port that has responded calls it again.
func resumeResults(f *pb.Fate, port string) (remaining []string) {
	changeResults(f, func(p *pb.Progress) {
		to := port
		if p.Port == port {
			to = ""
			if p.State == pb.Progress_ANSWERED {
				p.State = pb.Progress_RESUMED
			}
		} else if p.Result.Fate != nil {
			remaining = append(remaining, p.Port)
		}
		p.Serial++
		p.Result.Missing = false
		if isUnfinished(p.Result.Fate) {
			p.Result.Fate = resumed(p.Result.Fate, to)
		}
	})
	return remaining
}
