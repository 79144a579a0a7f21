//go:build linux

package combinations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// generateApplications runs a scenario of another range as a named application, next to one that
// is deployed repeatedly. Some scenarios move to a third application.
func generateApplications(seed uint64) scenario {
	g, n := &generator{rng: rand.New(rand.NewPCG(seed, 0))}, seed-applicationSeeds
	offset := n / 3 % (networkSeeds - basicSeeds) // stays within the shortest of the three ranges
	var s scenario
	switch n % 3 {
	case 0:
		s = generateFlows(basicSeeds + offset)
	case 1:
		s = generateFlows(networkSeeds + offset)
	default:
		s = generatePartners(partnerSeeds + offset)
	}
	s.Deployment["application"] = pick(g, "billing", "billing", "billing", appname.Default)
	insert := func(e event) { s.Events = slices.Insert(s.Events, g.rng.IntN(len(s.Events)+1), e) }
	for range 2 {
		insert(event{Do: "neighbor", Count: pick(g, 1, 2, 2, 22), After: g.rng.IntN(3)})
	}
	insert(event{Do: "neighbor"})
	// Stops of ports and hosts do not follow a move, and a rollback event expects no version in between.
	if !s.has("stop") && !s.has("rollback") {
		insert(event{Do: "deploy", Set: tree{"application": "heir"}, After: g.rng.IntN(3)})
	}
	s.Events = slices.Insert(s.Events, 0, event{Do: "neighbor", Count: 1})
	return s
}

// deployNeighbor deploys another application Count times, or else removes it. It has the scenario's
// port names, and a route that matches every message.
func (r *run) deployNeighbor(e event) error {
	if r.diskFull {
		return nil
	}
	dir := filepath.Join(r.dir, "neighbor")
	if stray, _ := filepath.Glob(filepath.Join(dir, "[^.]*")); len(stray) > 0 {
		return fmt.Errorf("another application has received %v", stray)
	}
	if e.Count == 0 {
		return r.removeApplication("neighbor")
	}
	all := keys(get[tree](r.deployment(), ports))
	for i := range e.Count {
		d := tree{"application": "neighbor", hosts: tree{mainHost: tree{"clustered": e.Count > 1}}, "routes": []any{tree{"to": all}}}
		for _, name := range all {
			set(d, ports+"."+name, tree{"host": mainHost, "adapter": "file", "max_in_flight": i + 1, "endpoint": tree{"directory": dir}})
		}
		file, err := yaml.Marshal(d)
		if err := errors.Join(err, os.MkdirAll(dir, 0o700)); err != nil {
			return err
		}
		if err := r.command(func(ctx context.Context, c *api.Client) error {
			_, err := c.Deploy(ctx, api.DeployRequest{Source: string(file)})
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) removeApplication(name string) error {
	return r.command(func(ctx context.Context, c *api.Client) error {
		_, err := c.RemoveApplication(ctx, name, api.RemoveApplicationRequest{})
		if p, ok := errors.AsType[*api.Problem](err); ok && p.Status == http.StatusNotFound {
			return nil
		}
		return err
	})
}

// prepareMove removes the scenario's application if the next deployment names another.
func (r *run) prepareMove(next tree) error {
	if len(r.versions) == 0 || text(r.deployment(), "application") == text(next, "application") {
		return nil
	}
	r.excusePolls()
	return r.removeApplication(cmp.Or(text(r.deployment(), "application"), appname.Default))
}

// fullName returns the cluster's name for one of the scenario's hosts or endpoints.
func (r *run) fullName(name string) string {
	return appname.Qualify(text(r.deployment(), "application"), name)
}

// shortenNames converts the cluster's names to those of the scenario.
func (v view) shortenNames() {
	for i, m := range v.open {
		v.open[i].Location = appname.Local(m.Location)
	}
	for i, a := range v.status.Attention {
		v.status.Attention[i].Name = appname.Local(a.Name)
	}
}
