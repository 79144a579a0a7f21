package grants

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// SetSecret is the kind of grant that lets an application's deployers set a secret. It takes no
// wildcard: a pattern could match another team's unused secret, whose value would then be lost.
const SetSecret = ledger.GrantSetSecret

// SecretsToSet returns the names in the set-secret grants.
func (s Set) SecretsToSet() (names []string) {
	for _, grant := range s {
		if name, ok := strings.CutPrefix(grant, SetSecret+":"); ok {
			names = append(names, name)
		}
	}
	return names
}

func refersTo(text, secret string) bool { return strings.Contains(text, "${secret:"+secret+"}") }

// checkSecretGrants refuses new grants with which a team could choose what a grant such as
// server:${secret:url} allows. Refusing to set the secret is not enough: it may have been set before.
func (st *Store) checkSecretGrants(application string, after, added Set) error {
	all := st.allGrants()
	all[application] = after
	for _, setter := range slices.Sorted(maps.Keys(all)) {
		for _, secret := range all[setter].SecretsToSet() {
			isAffected := added.Allows(SetSecret, secret) || added.dependsOn(secret)
			if !isAffected {
				continue
			}
			if holder := dependentOn(all, secret); holder != "" {
				return api.Conflict("application %s could set secret %s, and so choose what a grant of application %s with ${secret:%[2]s} allows; "+
					"write the address or path in the deployment and keep only the password in the secret, or do not grant set-secret:%[2]s", setter, secret, holder)
			}
		}
	}
	return nil
}

func (s Set) dependsOn(secret string) bool {
	return slices.ContainsFunc(s, func(grant string) bool { return refersTo(grant, secret) })
}

// dependentOn returns an application with a grant that refers to a secret, or "".
func dependentOn(all map[string]Set, secret string) string {
	for _, application := range slices.Sorted(maps.Keys(all)) {
		if all[application].dependsOn(secret) {
			return application
		}
	}
	return ""
}

func (st *Store) allGrants() map[string]Set {
	all := map[string]Set{}
	st.Deployed.View(func(s *pb.State) {
		for application, granted := range s.GetGrants() {
			all[application] = granted.GetEntries()
		}
	})
	return all
}

// ReservedSecrets returns the secrets that only an admin may set, despite a set-secret grant, each
// with a reason. The reasons name other applications, so teams must not see them.
func (st *Store) ReservedSecrets(names ...string) map[string]string {
	if len(names) == 0 {
		return nil
	}
	var settings map[string][]string
	var running []*config.Deployment
	st.Deployed.View(func(s *pb.State) {
		settings = st.SettingUsers(s)
		running = st.Deployed.Now(s).Applications()
	})
	all := st.allGrants()
	reasons := map[string]string{}
	for _, d := range running {
		maps.Copy(reasons, st.reservedBy(d, all[d.ApplicationName()], names))
	}
	for _, name := range names {
		if keys := settings[name]; len(keys) > 0 {
			reasons[name] = "the setting " + keys[0] + " uses it"
		}
		if holder := dependentOn(all, name); holder != "" { // concurrent edits can pass checkSecretGrants
			reasons[name] = "a grant of application " + holder + " refers to it"
		}
	}
	return reasons
}

// reservedBy is ReservedSecrets for one running application.
func (st *Store) reservedBy(d *config.Deployment, granted Set, names []string) map[string]string {
	used := slices.DeleteFunc(usesOf(d, nil), func(u use) bool { return u.kind != Secret || !slices.Contains(names, u.value) })
	if len(used) == 0 {
		return nil
	}
	reasons := map[string]string{}
	missing := st.missing(d, granted) // an admin deployed these
	for _, secret := range used {
		for _, u := range missing {
			if refersTo(u.value, secret.value) {
				reasons[secret.value] = fmt.Sprintf("it selects the %s of %s", u.kind, u.key)
			}
		}
		if !granted.Allows(SetSecret, secret.value) {
			reasons[secret.value] = "application " + d.ApplicationName() + " uses it and has no set-secret grant for it"
		}
	}
	return reasons
}

// secretWarnings tells a caller with a cluster-wide role which set-secret grants have no effect.
func (st *Store) secretWarnings(ctx context.Context, granted Set) (warnings []string) {
	if !api.ApplicationsWith(ctx, appname.View).All {
		return nil
	}
	for name, reason := range st.ReservedSecrets(granted.SecretsToSet()...) {
		warnings = append(warnings, fmt.Sprintf("Only an admin can set secret %s, because %s", name, reason))
	}
	slices.Sort(warnings)
	return warnings
}
