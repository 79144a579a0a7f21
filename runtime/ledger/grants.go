package ledger

import (
	"fmt"
	"slices"
	"strings"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// In this file, a grant is an access right to an application, not a lease renewal.

// VersionOfRights is the first version with grants, with tokens that are limited to applications,
// and with events for reading content.
const VersionOfRights = 6

// GrantSetSecret is the kind of grant that lets an application set the secret that it names.
const GrantSetSecret = "set-secret"

const (
	maxGrants              = 1000 // per application
	maxGrantedApplications = 10_000
)

// editGrants adds and removes grants. It is idempotent, so it can be retried after an
// indeterminate result.
func (m *Machine) editGrants(o *pb.EditGrants) error {
	application := o.GetApplication()
	before := m.s.Grants[application].GetEntries()
	after := EditedGrants(before, o.GetAdd(), o.GetRemove())
	switch {
	case m.s.Version < VersionOfRights:
		return fmt.Errorf("%w: grants at ledger version %d", ErrIllegal, m.s.Version)
	case slices.Equal(before, after):
		return nil
	case len(after) > maxGrants:
		return fmt.Errorf("%w: an application can have at most %d grants", ErrIllegal, maxGrants)
	case len(before) == 0 && len(m.s.Grants) >= maxGrantedApplications:
		return fmt.Errorf("%w: at most %d applications can have grants", ErrIllegal, maxGrantedApplications)
	}
	if m.s.Grants == nil {
		m.s.Grants = map[string]*pb.ApplicationGrants{}
	}
	m.s.Grants[application] = &pb.ApplicationGrants{Entries: after}
	if len(after) == 0 {
		delete(m.s.Grants, application)
	}
	text := "application " + application
	if len(o.GetAdd()) > 0 {
		text += fmt.Sprintf(", granted %.*s", maxNote, strings.Join(o.GetAdd(), ", "))
	}
	if len(o.GetRemove()) > 0 {
		text += fmt.Sprintf(", revoked %.*s", maxNote, strings.Join(o.GetRemove(), ", "))
	}
	m.event(&pb.Event{Kind: "grants-changed", Application: application, GapMs: -1, Text: text})
	return nil
}

// EditedGrants returns a new, sorted list of grants.
func EditedGrants(grants, add, remove []string) []string {
	all := slices.DeleteFunc(slices.Concat(grants, add), func(g string) bool { return slices.Contains(remove, g) })
	slices.Sort(all)
	return slices.Compact(all)
}

// maySetSecret checks the grant again, because the proposer may not have applied its revocation yet.
func (m *Machine) maySetSecret(o *pb.SetSecret) bool {
	granted := m.s.Grants[o.GetApplication()].GetEntries()
	return o.GetApplication() == "" || slices.Contains(granted, GrantSetSecret+":"+o.GetName())
}
