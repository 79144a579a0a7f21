package grants

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/adapters"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
)

// Store keeps the grants in the ledger and checks deployments against them. Safe for concurrent use.
type Store struct {
	Deployed *deployed.Cache
	Peers    *peers.Peers
	Adapters *adapters.Binaries
	// SettingUsers returns the settings that refer to each secret.
	SettingUsers func(*pb.State) map[string][]string
}

// GrantedTo returns the combined grants of the applications.
func (st *Store) GrantedTo(applications ...string) (all Set) {
	st.Deployed.View(func(s *pb.State) {
		for _, name := range applications {
			all = append(all, s.GetGrants()[name].GetEntries()...)
		}
	})
	return all
}

// Authorize returns an error unless the caller may deploy the application, and its grants cover d.
// d may be nil. An admin's own deployment is its own approval, until a named application has grants.
func (st *Store) Authorize(ctx context.Context, application string, d *config.Deployment) error {
	if err := api.Require(ctx, appname.Deploy, application); err != nil || d == nil {
		return err
	}
	granted := st.GrantedTo(application)
	if api.ApplicationsWith(ctx, appname.Deploy).All && (application == appname.Default || len(granted) == 0) {
		return nil
	}
	findings := st.unknownPins(d)
	added := st.addedAdapters(d, st.running(application), granted)
	for _, u := range slices.Concat(added, st.missing(d, granted)) {
		remedy := fmt.Sprintf("ask an admin to run: fairlead grant add %s %s", application, humanize.ShellWord(u.resource()))
		if u.kind == Node {
			remedy = "list only the nodes in `fairlead grant list " + application + "`"
		}
		findings = append(findings, fmt.Sprintf("%s: application %s has no grant for %s; %s", u.key, application, u.resource(), remedy))
	}
	if len(findings) > 0 {
		return api.Invalid(findings...)
	}
	return nil
}

// unknownPins returns a finding for each adapter whose pinned schema this node cannot read.
func (st *Store) unknownPins(d *config.Deployment) (findings []string) {
	for _, adapter := range slices.Sorted(maps.Keys(d.Adapters)) {
		if _, err := st.Adapters.Choose(adapter, d.Adapters[adapter].SHA256...); err != nil {
			findings = append(findings, "adapters."+adapter+": cannot check the grants without the pinned binary; deploy through a node that has it")
		}
	}
	return findings
}

// missing returns what d uses without a grant, with any of the versions that it allows.
func (st *Store) missing(d *config.Deployment, granted Set) (all []use) {
	if d == nil {
		return nil
	}
	reported := map[use]bool{}
	for _, pins := range st.alternatives(d.Adapters) {
		facts, end := st.Adapters.With(pins).Facts()
		end() // only the schemas are needed
		for _, u := range usesOf(d, facts.Adapters) {
			if !reported[u] && !granted.Allows(u.kind, u.value) {
				reported[u] = true
				all = append(all, u)
			}
		}
	}
	return all
}

// alternatives returns the pins, and a variant that selects each other binary that the node has.
func (st *Store) alternatives(pins config.Pins) []config.Pins {
	all := []config.Pins{pins}
	for _, stored := range st.Adapters.Stored() {
		if allowed := pins[stored.Name].SHA256; len(allowed) > 1 && slices.Contains(allowed, stored.SHA256) {
			variant := maps.Clone(pins)
			variant[stored.Name] = config.AdapterPin{SHA256: []string{stored.SHA256}}
			all = append(all, variant)
		}
	}
	return all
}

func (st *Store) running(application string) (d *config.Deployment) {
	st.Deployed.View(func(s *pb.State) { d = st.Deployed.OfApplication(s, application) })
	return d
}

// Grants implements api.GrantStore.
func (st *Store) Grants(ctx context.Context, application string) (*apitypes.Grants, error) {
	g := &apitypes.Grants{Application: application, Granted: api.List(st.GrantedTo(application))}
	for _, u := range st.inUseWithout(application, g.Granted) {
		if u.kind == Command { // arguments may be passwords
			if program, _, more := strings.Cut(u.value, " "); more {
				u.value = program + " ..."
			}
		}
		g.Missing = append(g.Missing, credential.HideURLs(u.resource()))
	}
	slices.Sort(g.Missing)
	g.Missing = slices.Compact(g.Missing)
	g.Warnings = st.secretWarnings(ctx, g.Granted)
	return g, nil
}

// EditGrants implements api.GrantStore.
func (st *Store) EditGrants(ctx context.Context, application string, e apitypes.GrantsEdit) (*apitypes.Grants, error) {
	e.Remove = st.GrantedTo(application).spellings(e.Remove)
	if err := st.checkEdit(application, e); err != nil {
		return nil, err
	}
	edit := &pb.EditGrants{Application: application, Add: e.Add, Remove: e.Remove}
	switch err := st.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_EditGrants{EditGrants: edit}}); {
	case errors.Is(err, ledger.ErrIllegal):
		return nil, api.Conflict("%v; revoke unused grants", err)
	case err != nil:
		return nil, api.Unavailable("cannot commit the grants of application %s: %v", application, err)
	}
	return st.Grants(ctx, application)
}

func (st *Store) checkEdit(application string, e apitypes.GrantsEdit) error {
	if !appname.Valid(application) {
		return api.BadRequest("invalid application name %q; see `fairlead application list`", application)
	}
	for _, grant := range e.Add {
		if err := validate(grant); err != nil {
			return api.BadRequest("%v", err)
		}
	}
	before := st.GrantedTo(application)
	for _, grant := range e.Remove {
		if !slices.Contains(before, grant) {
			return api.NotFound("application %s has no grant %q; see `fairlead grant list %[1]s`", application, grant)
		}
	}
	after := ledger.EditedGrants(before, e.Add, e.Remove)
	if err := st.checkSecretGrants(application, after, e.Add); err != nil {
		return err
	}
	// A revocation does not stop an endpoint, so it must not appear to.
	for _, u := range st.inUseWithout(application, after) {
		if len(e.Remove) > 0 && before.Allows(u.kind, u.value) {
			return api.Conflict("%s still needs a %s grant that this would revoke; first deploy application %s without it, or remove the application", u.key, u.kind, application)
		}
	}
	return nil
}
