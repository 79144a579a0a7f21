package deployments

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// review holds the errors that this version's validation finds in the running deployment, which
// an earlier version accepted. The deployment keeps running, and the status shows the errors.
type review struct {
	mu       sync.Mutex
	version  uint64              // of the newest deployment that was examined
	findings map[string][]string // by application
}

// of returns the findings of all applications as of a deployment.
func (r *review) of(version uint64) (all []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.version != version {
		return nil
	}
	for _, application := range slices.Sorted(maps.Keys(r.findings)) {
		all = append(all, r.findings[application]...)
	}
	return all
}

// Findings returns the validation errors in a running deployment.
func (dp *Deployer) Findings(deployment uint64) []string { return dp.review.of(deployment) }

// FindingOwners returns the application of each finding.
func (dp *Deployer) FindingOwners() map[string]string {
	dp.review.mu.Lock()
	defer dp.review.mu.Unlock()
	owners := map[string]string{}
	for application, findings := range dp.review.findings {
		for _, finding := range findings {
			owners[finding] = application
		}
	}
	return owners
}

// Review revalidates each running deployment once, until ctx is done.
func (dp *Deployer) Review(ctx context.Context) {
	changes, stop := dp.cfg.Ledger.Changes()
	defer stop()
	for seen := uint64(0); ; {
		var unseen []*pb.Deployment // immutable once they are in the ledger
		dp.cfg.Ledger.View(func(s *pb.State) {
			for _, d := range slices.Backward(s.GetDeployments()) {
				if d.GetVersion() <= seen {
					break
				}
				if !slices.ContainsFunc(unseen, func(later *pb.Deployment) bool { return later.GetApplication() == d.GetApplication() }) {
					unseen = append(unseen, d)
				}
			}
		})
		for _, d := range slices.Backward(unseen) {
			if ctx.Err() != nil {
				return
			}
			seen = d.GetVersion()
			dp.examine(ctx, d)
		}
		select {
		case <-ctx.Done():
			return
		case <-changes:
		}
	}
}

func (dp *Deployer) examine(ctx context.Context, d *pb.Deployment) {
	facts, end := dp.facts(ctx, dp.cfg.Adapters.WithOnly, config.DecodePins(d.GetParsed()))
	defer end()
	found, err := config.Reconsider(d.GetName(), d.GetSource(), facts)
	if err != nil {
		dp.cfg.Log.Debug("cannot revalidate the running deployment", "deployment", d.GetVersion(), "error", err)
	}
	var lines []string
	for _, f := range found {
		if d.GetApplication() != "" {
			f.File = "application " + d.GetApplication() + ": " + f.File
		}
		lines = append(lines, f.String())
		dp.cfg.Log.Warn("the running deployment is no longer valid; it keeps running", "deployment", d.GetVersion(), "finding", f.String())
	}
	dp.review.mu.Lock()
	defer dp.review.mu.Unlock()
	if dp.review.findings == nil {
		dp.review.findings = map[string][]string{}
	}
	dp.review.version, dp.review.findings[d.GetApplication()] = d.GetVersion(), lines
	if len(lines) == 0 {
		delete(dp.review.findings, d.GetApplication())
	}
}
