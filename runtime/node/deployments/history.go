package deployments

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/adapterinfo"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

var _ api.DeploymentStore = (*Deployer)(nil)

// Deployments implements api.DeploymentStore.
func (dp *Deployer) Deployments(context.Context) ([]api.Deployment, error) {
	return dp.history(appname.Default), nil
}

// history returns an application's deployments, newest first.
func (dp *Deployer) history(application string) []api.Deployment {
	list := []api.Deployment{}
	dp.cfg.Ledger.View(func(s *pb.State) {
		for _, d := range slices.Backward(ledger.History(s, application)) {
			list = append(list, described(d))
		}
	})
	return list
}

func described(d *pb.Deployment) api.Deployment {
	return api.Deployment{
		Version: d.GetVersion(), Name: d.GetName(), At: time.UnixMilli(d.GetAtMs()).UTC(), By: d.GetBy(), RollbackTo: d.GetRollbackTo(),
		Application: d.GetApplication(), Commit: d.GetCommit(), Note: d.GetNote(), Removed: d.GetRemoved(),
	}
}

// storedDeployment returns the deployment with the given version. Version 0 is the default
// application's newest. Deployments in the ledger are immutable.
func (dp *Deployer) storedDeployment(version uint64) (*pb.Deployment, error) {
	if version == 0 {
		if d, _ := dp.current(appname.Default); d != nil {
			return d, nil
		}
		return nil, api.NotFound("application default has no deployment; see `fairlead application list`")
	}
	all := dp.retained()
	at := slices.IndexFunc(all, func(d *pb.Deployment) bool { return d.GetVersion() == version })
	if at < 0 {
		return nil, api.NotFound("deployment %d is not in the history; see `fairlead application history`", version)
	}
	return all[at], nil
}

// retained returns the deployments of all applications, oldest first.
func (dp *Deployer) retained() (all []*pb.Deployment) {
	dp.cfg.Ledger.View(func(s *pb.State) { all = slices.Clone(s.GetDeployments()) })
	return all
}

// DeploymentFile implements api.DeploymentStore.
func (dp *Deployer) DeploymentFile(_ context.Context, version uint64) (*api.DeploymentFile, error) {
	d, err := dp.storedDeployment(version)
	if err != nil {
		return nil, err
	}
	files, err := decodeFiles(d)
	if err != nil {
		return nil, api.Conflict("%v", err)
	}
	return &api.DeploymentFile{Deployment: described(d), Source: string(d.GetSource()), Files: api.StepFiles(files).OrNil()}, nil
}

// Compare implements api.DeploymentStore.
func (dp *Deployer) Compare(ctx context.Context, before, after uint64) ([]string, error) {
	named, err := dp.storedDeployment(cmp.Or(before, after))
	if err != nil {
		return nil, err
	}
	current, _ := dp.current(ledger.ApplicationOf(named))
	from, err := dp.storedDeployment(cmp.Or(before, current.GetVersion()))
	if err != nil {
		return nil, err
	}
	to, err := dp.storedDeployment(cmp.Or(after, current.GetVersion()))
	if err != nil {
		return nil, err
	}
	if from.GetApplication() != to.GetApplication() {
		return nil, api.BadRequest("deployments %d and %d belong to different applications; see `fairlead application history`", from.GetVersion(), to.GetVersion())
	}
	d, err := config.DecodeStored(to)
	if err != nil {
		return nil, api.Conflict("deployment %d: %v", to.GetVersion(), err)
	}
	return dp.differences(ctx, from, d)
}

// differences describes how a deployment differs from a stored earlier one. before is nil if
// there is no earlier one.
func (dp *Deployer) differences(ctx context.Context, before *pb.Deployment, after *config.Deployment) ([]string, error) {
	var was *config.Deployment
	if before != nil {
		var err error
		if was, err = config.DecodeStored(before); err != nil {
			return nil, api.Conflict("cannot compare with the previous deployment: %v", err)
		}
	}
	if err := dp.loadAdapters(ctx, adapterinfo.UsedBy(was, after)); err != nil {
		return nil, err
	}
	old, endOld := dp.cfg.Adapters.WithOnly(config.DecodePins(before.GetParsed())).Facts()
	defer endOld()
	facts, end := dp.cfg.Adapters.WithOnly(after.Adapters).Facts()
	defer end()
	// Versions may disagree on what is secret, so values are shown only where the schemas are equal.
	shown := maps.Clone(facts.Adapters)
	maps.DeleteFunc(shown, func(name string, is config.AdapterFacts) bool { return !sameSchemas(old.Adapters[name], is) })
	compare := config.Difference
	if mayReadFiles(ctx, cmp.Or(before.GetApplication(), appname.Default)) {
		compare = config.DifferenceWithFiles
	}
	return compare(was.WithAdapterDefaults(old.Adapters), after.WithAdapterDefaults(facts.Adapters), shown)
}

// mayReadFiles applies the rule for downloading a deployment: credentials with the deploy right, or the socket.
func mayReadFiles(ctx context.Context, application string) bool {
	if api.PrincipalFrom(ctx) != nil {
		return api.Require(ctx, appname.Deploy, application) == nil
	}
	local, _ := ctx.Value(http.LocalAddrContextKey).(net.Addr)
	return local != nil && local.Network() == "unix"
}

func sameSchemas(a, b config.AdapterFacts) bool {
	sameEndpoints := bytes.Equal(a.ReceiveSchema, b.ReceiveSchema) && bytes.Equal(a.SendSchema, b.SendSchema)
	return sameEndpoints && slices.EqualFunc(a.Steps, b.Steps, func(a, b config.StepFacts) bool { return bytes.Equal(a.Schema, b.Schema) })
}
