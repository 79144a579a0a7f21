package deployments

import (
	"bytes"
	"context"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// review holds the errors that this version's validation finds in the running deployment, which
// an earlier version accepted. The deployment keeps running, and the status shows the errors.
type review struct {
	mu       sync.Mutex
	version  uint64 // of the deployment
	findings []string
}

// of returns the findings of a deployment.
func (r *review) of(version uint64) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.version != version {
		return nil
	}
	return r.findings
}

// Findings returns the validation errors in a running deployment.
func (dp *Deployer) Findings(deployment uint64) []string { return dp.review.of(deployment) }

// Review revalidates each running deployment once, until ctx is done.
func (dp *Deployer) Review(ctx context.Context) {
	changes, stop := dp.cfg.Ledger.Changes()
	defer stop()
	facts, end := dp.cfg.Adapters.Facts()
	defer end()
	for seen := uint64(0); ; {
		var newest *pb.Deployment
		dp.cfg.Ledger.View(func(s *pb.State) {
			if ds := s.GetDeployments(); len(ds) > 0 && ds[len(ds)-1].GetVersion() != seen {
				d := ds[len(ds)-1]
				newest = &pb.Deployment{Version: d.GetVersion(), Name: d.GetName(), Source: bytes.Clone(d.GetSource())}
			}
		})
		if newest != nil {
			seen = newest.GetVersion()
			dp.examine(newest, facts)
		}
		select {
		case <-ctx.Done():
			return
		case <-changes:
		}
	}
}

func (dp *Deployer) examine(d *pb.Deployment, facts config.Facts) {
	found, err := config.Reconsider(d.GetName(), d.GetSource(), facts)
	if err != nil {
		dp.cfg.Log.Debug("cannot revalidate the running deployment", "deployment", d.GetVersion(), "error", err)
	}
	var lines []string
	for _, f := range found {
		lines = append(lines, f.String())
		dp.cfg.Log.Warn("the running deployment is no longer valid; it keeps running", "deployment", d.GetVersion(), "finding", f.String())
	}
	dp.review.mu.Lock()
	defer dp.review.mu.Unlock()
	dp.review.version, dp.review.findings = d.GetVersion(), lines
}
