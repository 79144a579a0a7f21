package deployments

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// change is a validated deployment of one application.
type change struct {
	origin
	request api.DeployRequest
	// written has the names in the file, and qualified those in the cluster.
	written, qualified *config.Deployment
	encoded            []byte
	warnings           []string
	// before is the qualified deployment that the change replaces, or nil. prepare sets it.
	before *config.Deployment
}

// submit commits a change, unless it is a dry run or changes nothing. The ledger accepts only the
// version that follows its newest, which makes the checks atomic with the commit. They are repeated
// if another application takes that version first.
func (dp *Deployer) submit(ctx context.Context, ch *change) (*api.DeployReply, error) {
	select {
	case dp.submitting <- struct{}{}:
		defer func() { <-dp.submitting }()
	case <-ctx.Done():
		return nil, api.Unavailable("timed out waiting for other deployments; nothing was changed: deploy again")
	}
	application := ch.written.ApplicationName()
	for {
		current, newest := dp.current(application)
		reply, c, err := dp.prepare(ctx, ch, current, newest)
		if err != nil || !reply.Changed {
			return reply, err
		}
		if err := dp.flushBatches(ctx, ch, reply); err != nil || ch.request.DryRun {
			return reply, err
		}
		err = dp.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_Deploy{Deploy: c}, By: ch.by})
		if err == nil {
			return reply, nil
		}
		if !errors.Is(err, ledger.ErrStale) {
			return reply, api.Unavailable("cannot commit the deployment: %v", err)
		}
		dp.awaitBase(ctx, &c.Version)
		if own, now := dp.current(application); now == newest || own.GetVersion() != current.GetVersion() {
			return reply, api.Conflict("another deployment or a cluster upgrade happened at the same time; check `fairlead status`, then deploy again")
		}
	}
}

// current returns an application's newest deployment or nil, and the newest version of any application.
func (dp *Deployer) current(application string) (own *pb.Deployment, newest uint64) {
	dp.cfg.Ledger.View(func(s *pb.State) {
		if all := s.GetDeployments(); len(all) > 0 {
			own, newest = ledger.Current(s, application), all[len(all)-1].GetVersion()
		}
	})
	return own, newest
}

// prepare describes a change and builds its command, which is nil if nothing changes.
func (dp *Deployer) prepare(ctx context.Context, ch *change, current *pb.Deployment, newest uint64) (*api.DeployReply, *pb.Deploy, error) {
	reply := &api.DeployReply{Application: ch.written.Application, Version: current.GetVersion(), Warnings: api.List(ch.warnings)}
	if isUnchanged(ch.written, current) && ch.removes == current.GetRemoved() {
		kept := unsetKeptSettings(dp.cfg.Adapters, ch.written, dp.retained())
		if len(kept) == 0 && ch.rollbackTo != 0 { // the same file may have run with other defaults
			return reply, nil, dp.checkKeptSettings(ch)
		}
		for _, line := range kept {
			reply.Warnings = append(reply.Warnings, "warning: "+line)
		}
		return reply, nil, nil
	}
	if err := checkBase(ch.request.Base, current, newest); err != nil {
		if ch.rollbackTo != 0 || ch.removes { // the user has no file to update
			err = api.Conflict("application %s is now at deployment %d, which you have not reviewed; nothing was changed: run the command again",
				ch.written.ApplicationName(), current.GetVersion())
		}
		return nil, nil, err
	}
	if err := dp.checkKeptSettings(ch); err != nil {
		return nil, nil, err
	}
	var now *deployed.Version
	dp.cfg.Deployed.View(func(s *pb.State) { now = dp.cfg.Deployed.Now(s) })
	if err := dp.checkConflicts(ch.qualified, now); err != nil {
		return nil, nil, err
	}
	reply.Changed, reply.Version = true, newest+1
	if before := now.Application(ch.written.ApplicationName()); before != nil {
		ch.before = before.Deployment
		reply.Removals = removals(before.Deployment, ch.qualified)
		reply.Warnings = append(reply.Warnings, changedDefaults(dp.cfg.Adapters, before.Deployment, ch.qualified)...)
	}
	c := ch.command(reply.Version)
	err := dp.addDestinations(ctx, c, ch.qualified)
	if err != nil {
		return nil, nil, err
	}
	dp.portRemovals(c, ch.qualified).separateAccounts(dp.cfg.Adapters.With(ch.qualified.Adapters).Credentials)
	if reply.Differences, err = dp.differences(ctx, current, ch.written); err != nil { // they are only informational
		dp.cfg.Log.Warn("cannot compute the deployment's differences", "error", err)
	}
	if err := dp.describePins(reply, config.DecodePins(current.GetParsed()), ch); err != nil {
		return nil, nil, err
	}
	reply.Effects, err = dp.addSources(ctx, c, ch.qualified)
	return reply, c, err
}

func (ch *change) command(version uint64) *pb.Deploy {
	r, d := ch.request, ch.qualified
	c := &pb.Deploy{
		Version: version, Name: r.Name, Source: []byte(r.Source), Parsed: ch.encoded, RollbackTo: ch.rollbackTo,
		Application: d.Application, Commit: r.Commit, Note: r.Note, Removed: ch.removes, Locations: d.LocationGroups(),
		Counters: counterSettings(d),
	}
	for _, g := range d.Groups() {
		c.Groups = append(c.Groups, g.Name)
	}
	for name := range d.ReceiveLocations {
		if d.IsShared(name) {
			c.Locations[name] = ledger.Shared
		}
	}
	return c
}

// removals lists the endpoints that a deployment removes.
func removals(before, after *config.Deployment) (all []string) {
	for _, name := range slices.Sorted(maps.Keys(before.ReceiveLocations)) {
		if _, stays := after.ReceiveLocations[name]; !stays {
			all = append(all, "receive location "+name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(before.SendPorts)) {
		if _, stays := after.SendPorts[name]; !stays {
			all = append(all, "send port "+name)
		}
	}
	return all
}

// conflicts keeps a finder for as long as the node's adapters stay the same.
type conflicts struct {
	finder   *config.ConflictFinder
	adapters string // their fingerprint
}

// checkConflicts refuses an application that would compete with another.
func (dp *Deployer) checkConflicts(d *config.Deployment, now *deployed.Version) error {
	others := now.Others(d.ApplicationName())
	if len(others) == 0 {
		return nil
	}
	// Sources are comparable only if one version of their adapter describes them all.
	pins := config.Pins{}
	maps.Copy(pins, now.Deployment.Adapters)
	maps.Copy(pins, d.Adapters)
	binaries := dp.cfg.Adapters.With(pins)
	if adapters := binaries.Fingerprint(); dp.conflicts.finder == nil || dp.conflicts.adapters != adapters {
		facts, end := binaries.Facts()
		end() // the finder does not run the adapters
		dp.conflicts = conflicts{config.NewConflictFinder(facts.Adapters), adapters}
	}
	if found := dp.conflicts.finder.Find(d, others); len(found) > 0 {
		return api.Invalid(found...)
	}
	return nil
}
