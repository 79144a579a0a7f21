package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// liveConcurrency is the maximum number of concurrent adapter processes for `validate --live`.
const liveConcurrency = 4

// liveOptions are the flags that go with --live.
type liveOptions struct {
	on      bool
	only    []string
	items   int
	timeout time.Duration
	write   bool
}

func (o liveOptions) check(cmd *cobra.Command) error {
	for _, name := range []string{"only", "items", "endpoint-timeout", "write-test"} {
		if !o.on && cmd.Flags().Changed(name) {
			return &usageError{fmt.Errorf("--%s requires --live", name)}
		}
	}
	if o.items < 0 || o.items > 1000 || o.timeout <= 0 {
		return &usageError{errors.New("--items must be between 0 and 1000, and --endpoint-timeout must be positive")}
	}
	return nil
}

// endpointResult is the result of checking one endpoint.
type endpointResult struct {
	Name    string `json:"name"`
	Side    string `json:"side"` // receive location or send port
	Adapter string `json:"adapter"`
	// Problem is the error that ended the check, if any.
	Problem  string     `json:"problem,omitempty"`
	Steps    []liveStep `json:"steps"`
	Warnings []string   `json:"warnings"`
	// Count is the number of items that would be picked up now. Items lists the first of them.
	Count    int64          `json:"count"`
	Items    []liveItem     `json:"items"`
	Rejected []liveRejected `json:"rejected"`

	// examined is false if the adapter only opened the endpoint. Count then means nothing.
	examined bool
}

func (e endpointResult) failed() bool { return e.Problem != "" }

// key returns the path of the endpoint's properties in the deployment.
func (e endpointResult) key() string {
	if e.Side == locationSide {
		return "receive_locations." + e.Name + ".endpoint"
	}
	return "send_ports." + e.Name + ".endpoint"
}

type liveStep struct {
	Name   string `json:"name"`
	Detail string `json:"detail"`
}

type liveItem struct {
	Name string `json:"name"`
	// Size is -1 if it is not known.
	Size     int64      `json:"size"`
	Modified *time.Time `json:"modified,omitempty"`
}

type liveRejected struct {
	Reason string   `json:"reason"`
	Count  int64    `json:"count"`
	Names  []string `json:"names"`
}

const (
	locationSide = "receive location"
	portSide     = "send port"
)

// examine checks the deployment's endpoints that --only selects.
func (v *validator) examine(d *config.Deployment) []endpointResult {
	v.c.startProgress(v.cmd.Context(), "Connecting to the endpoints", nil)
	var all []endpointResult
	var properties []map[string]any
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l := d.ReceiveLocations[name]
		all, properties = append(all, endpointResult{Name: name, Side: locationSide, Adapter: l.Adapter}), append(properties, l.Endpoint)
	}
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		p := d.SendPorts[name]
		all, properties = append(all, endpointResult{Name: name, Side: portSide, Adapter: p.Adapter}), append(properties, p.Endpoint)
	}
	env, remove := sharedLogins()
	defer remove()
	asked := make([]bool, len(all))
	var group errgroup.Group
	group.SetLimit(liveConcurrency)
	for i := range all {
		if len(v.live.only) > 0 && !slices.Contains(v.live.only, all[i].Name) {
			continue
		}
		asked[i] = true
		group.Go(func() error {
			v.examineOne(&all[i], env, properties[i], all[i].Side == locationSide && d.ReceiveLocations[all[i].Name].Ordered)
			v.openSteps(&all[i], d)
			return nil
		})
	}
	_ = group.Wait() // each result holds its own error
	var chosen []endpointResult
	for i, e := range all {
		if asked[i] {
			chosen = append(chosen, e)
		}
	}
	for _, name := range v.live.only {
		if !slices.ContainsFunc(all, func(e endpointResult) bool { return e.Name == name }) {
			chosen = append(chosen, endpointResult{Name: name, Side: "endpoint", Problem: "the deployment has no receive location or send port with this name"})
		}
	}
	return chosen
}

// sharedLogins returns the environment with which the checks of one run try a refused password only once.
func sharedLogins() (env []string, remove func()) {
	dir, err := os.MkdirTemp("", "fairlead-logins-")
	if err != nil {
		return nil, func() {} // starting an adapter fails too, and reports the cause
	}
	store, _ := logins.Create(filepath.Join(dir, "records")) // a refusal reports an unwritable store
	return store.Env(), func() { _ = os.RemoveAll(dir) }
}

func (v *validator) examineOne(e *endpointResult, env []string, properties map[string]any, ordered bool) {
	e.Steps, e.Warnings, e.Items, e.Rejected = []liveStep{}, []string{}, []liveItem{}, []liveRejected{}
	binary, err := handler.Lookup(v.installed.Binaries(), v.dirs, e.Adapter)
	if err != nil {
		e.Problem = fmt.Sprintf("adapter %s is not installed; specify its directory with --adapters", e.Adapter)
		return
	}
	resolved, err := v.resolver.Resolve(v.cmd.Context(), properties)
	if err != nil {
		e.Problem = fmt.Sprintf("on this machine: %v", err)
		if strings.Contains(e.Problem, "${secret:") {
			e.Problem += "; to use another value for this check, add --set " + e.key() + ".PROPERTY='${env:NAME}'"
		}
		return
	}
	ctx, cancel := context.WithTimeout(v.cmd.Context(), v.live.timeout)
	defer cancel()
	endpoint := &adapterpb.Endpoint{
		Name: e.Name, Receive: e.Side == locationSide, Properties: resolved, MaxInFlight: 1, Ordered: ordered,
	}
	found, err := handler.Examine(ctx, binary, env, &adapterpb.ExamineRequest{Endpoint: endpoint, Most: int32(v.live.items), WriteTest: v.live.write})
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		e.Problem = fmt.Sprintf("timed out after %v; increase --endpoint-timeout", v.live.timeout)
	case err != nil:
		e.Problem = err.Error()
	default:
		e.fill(found)
		e.Problem = logins.WithoutPause(e.Problem)
	}
}

func (e *endpointResult) fill(found *adapterpb.Examination) {
	for _, s := range found.GetSteps() {
		if s.GetProblem() != "" {
			e.Problem = fmt.Sprintf("%s: %s", s.GetName(), s.GetProblem())
			continue
		}
		e.Steps = append(e.Steps, liveStep{s.GetName(), s.GetDetail()})
	}
	e.Warnings = append(e.Warnings, found.GetWarnings()...)
	e.Count = found.GetCount()
	sawItems := e.Count > 0 || len(found.GetRejected()) > 0
	e.examined = sawItems || len(found.GetSteps()) > 0
	for _, i := range found.GetItems() {
		item := liveItem{Name: i.GetName(), Size: i.GetSize()}
		if ms := i.GetModifiedMs(); ms != 0 {
			at := time.UnixMilli(ms).UTC()
			item.Modified = &at
		}
		e.Items = append(e.Items, item)
	}
	for _, r := range found.GetRejected() {
		e.Rejected = append(e.Rejected, liveRejected{r.GetReason(), r.GetCount(), append([]string{}, r.GetNames()...)})
	}
}

func renderLive(p *page, all []endpointResult) {
	for _, e := range all {
		p.linef(plain, "")
		p.linef(plain, "%s %s (%s)", e.Side, e.Name, e.Adapter)
		for _, s := range e.Steps {
			p.linef(good, "  %s: %s", s.Name, s.Detail)
		}
		for _, w := range e.Warnings {
			p.linef(warn, "  warning: %s", w)
		}
		if e.failed() {
			p.linef(bad, "  error: %s", e.Problem)
			continue
		}
		if e.Side == locationSide {
			renderItems(p, e)
		}
	}
}

func renderItems(p *page, e endpointResult) {
	if e.examined {
		p.linef(plain, "  would be picked up: %d", e.Count)
	}
	for _, i := range e.Items {
		about := "unknown size"
		if i.Size >= 0 {
			about = fmt.Sprintf("%d bytes", i.Size)
		}
		if i.Modified != nil {
			about += ", " + i.Modified.Format(time.RFC3339)
		}
		p.linef(plain, "    %s (%s)", i.Name, about)
	}
	if more := e.Count - int64(len(e.Items)); more > 0 && len(e.Items) > 0 {
		p.linef(plain, "    and %d more", more)
	}
	for _, r := range e.Rejected {
		names := strings.Join(r.Names, ", ")
		if more := r.Count - int64(len(r.Names)); more > 0 && len(r.Names) > 0 {
			names += fmt.Sprintf(", and %d more", more)
		}
		p.linef(plain, "  skipped: %d: %s", r.Count, r.Reason)
		if names != "" {
			p.linef(plain, "    %s", names)
		}
	}
}
