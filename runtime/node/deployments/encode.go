package deployments

import (
	"context"
	"errors"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// encode encodes a change in a format that every node in the cluster understands. It prefers the
// ledger's current version, so that an upgrade can still be undone.
func (dp *Deployer) encode(ctx context.Context, ch *change) (err error) {
	facts, end := dp.cfg.Adapters.With(ch.written.Adapters).Facts()
	end()
	d := ch.written.WithStoredDefaults(facts.Adapters) // for nodes of earlier releases, which do not resolve them
	for {
		version := dp.cfg.Peers.Version()
		ch.encoded, err = d.EncodeFor(version)
		needs, _ := errors.AsType[*config.NeedsVersionError](err)
		if err == nil {
			// Nodes that cannot parse the file could neither redact it nor roll back to it.
			needs = config.SyntaxAfter(version, ch.request.Name, []byte(ch.request.Source))
		}
		if needs == nil {
			return err
		}
		refusal := dp.cfg.Peers.AwaitVersion(ctx, needs.Version, needs.Key)
		if refusal == nil {
			continue
		}
		if pending, _ := dp.cfg.Ledger.PendingUpgrade(); pending != ledger.MachineVersion {
			return refusal
		}
		ch.finishesUpgrade = true
		ch.warnings = append(ch.warnings, "warning: this deployment finishes the upgrade, because "+needs.Key+
			" is new; after it, you cannot return to the previous release")
		ch.encoded, err = d.EncodeFor(ledger.MachineVersion)
		return err
	}
}
