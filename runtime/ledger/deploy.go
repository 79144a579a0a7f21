package ledger

import (
	"fmt"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// retainedDeployments is the number of versions of each application that are listed and available
// for rollback.
const retainedDeployments = 20

// versionOfAuthors is the first version in which a deployment records its author and whether it
// was a rollback.
const versionOfAuthors = 5

func (m *Machine) deploy(d *pb.Deploy) error {
	if d.GetVersion() != m.version()+1 {
		return fmt.Errorf("deploy version %d over %d: %w", d.GetVersion(), m.version(), ErrStale)
	}
	lacksSources := len(d.GetLocations()) > 0 && len(d.GetSources()) == 0
	if lacksSources && m.s.Version >= VersionOfRecords {
		// The command was encoded before the upgrade. Without sources, every known item
		// would be forgotten.
		return fmt.Errorf("deploy version %d: command has no sources: %w", d.GetVersion(), ErrStale)
	}
	usesApplications := d.GetApplication() != "" || d.GetRemoved()
	if usesApplications && m.s.Version < VersionOfApplications {
		return fmt.Errorf("deploy version %d: applications require ledger version %d: %w", d.GetVersion(), VersionOfApplications, ErrStale)
	}
	inherited := RecordsFor(m.s, d.GetSources(), d.GetRenamed()) // before the new deployment is appended
	successions := Successions(m.s, d, inherited)
	starts := StartHolds(m.s, d, inherited, successions)
	m.updateItemKeys(ApplicationOf(d), d.GetPreviousItemKeys())
	m.appendDeployment(&pb.Deployment{
		Version: d.GetVersion(), Name: d.GetName(), Source: d.GetSource(), Parsed: d.GetParsed(),
		AtMs: m.at, Groups: d.GetGroups(), Locations: d.GetLocations(), Sources: d.GetSources(),
		Application: d.GetApplication(), Removed: d.GetRemoved(), InheritedDefaults: m.defaultsToInherit(d),
	})
	if m.s.Version < VersionOfRecords {
		m.current().Sources = nil // nodes of earlier versions do not store sources
	}
	if m.s.Version >= versionOfAuthors {
		m.current().By = m.by
		m.current().RollbackTo = d.GetRollbackTo()
	}
	if m.s.Version >= VersionOfApplications {
		m.current().Commit = d.GetCommit()
		m.current().Note = d.GetNote()
	}
	m.event(&pb.Event{Kind: "deployed", Application: d.GetApplication(), Text: deployedText(d)})
	// A removed group may have had the same name, and its delayed commands may still arrive. An
	// epoch increases at most once per entry, so this entry's index is higher than any epoch of
	// that group.
	firstEpoch := m.index
	if d.GetVersion() == 1 {
		firstEpoch = 0
	}
	for _, name := range d.GetGroups() {
		if m.s.Groups[name] == nil {
			m.s.Groups[name] = &pb.Group{Name: name, Epoch: firstEpoch, Reason: "newly deployed", SinceMs: m.at}
		}
	}
	m.retry("", "there is a new deployment")
	m.followRenames(d, inherited)
	m.deployCounters(d, inherited)
	m.setExpectations(d, inherited)
	m.assignRecords(d, inherited)
	m.assignDestinations(d)
	m.applySuccessions(d, successions)
	m.holdForStart(starts)
	// A location that another group still holds stays there until that group's owner yields it.
	for location, group := range d.GetLocations() {
		if m.s.Holders[location] == "" {
			m.s.Holders[location] = group
		}
	}
	m.dropEndedLocks()
	// An owned group that was removed from the deployment remains until its owner has stopped
	// acting and released it.
	for _, name := range sortedKeys(m.s.Groups) {
		if m.s.Groups[name].Owner == "" {
			m.forgetRetired(name)
		}
	}
	return nil
}

func deployedText(d *pb.Deploy) string {
	switch {
	case d.GetRemoved():
		return fmt.Sprintf("deployment %d removed application %s", d.GetVersion(), ApplicationOf(d))
	case d.GetApplication() != "":
		return fmt.Sprintf("deployment %d of application %s from %s", d.GetVersion(), d.GetApplication(), d.GetName())
	}
	return fmt.Sprintf("deployment %d from %s", d.GetVersion(), d.GetName())
}

// yield records that a group's owner has applied the latest deployment, so other groups may take
// over the locations that the group has lost.
func (m *Machine) yield(y *pb.Yield) error {
	g := m.s.Groups[y.GetGroup()]
	if g.GetOwner() == "" || !isCurrentTenure(g, y.GetIncarnation(), y.GetEpoch()) {
		return fmt.Errorf("yield group %q at epoch %d: %w", y.GetGroup(), y.GetEpoch(), ErrFenced)
	}
	if y.GetVersion() != m.version() {
		return fmt.Errorf("yield group %q at deployment %d: current deployment is %d: %w", g.Name, y.GetVersion(), m.version(), ErrStale)
	}
	m.transferLocations(g.Name)
	return nil
}

// transferLocations hands over the locations that the group still holds but that the deployment
// assigns to other groups.
func (m *Machine) transferLocations(group string) {
	belongs := m.current().GetLocations()
	for _, location := range sortedKeys(m.s.Holders) {
		switch to := belongs[location]; {
		case m.s.Holders[location] != group || to == group:
		case group == Shared && m.hasLocks(location): // a node is still working on an item
		case to == "": // no longer deployed
			delete(m.s.Holders, location)
		default:
			m.s.Holders[location] = to
			m.event(&pb.Event{Kind: "location-moved", Subject: aboutLocation(location), Group: to, GapMs: -1, Text: movedText(location, group, to)})
		}
	}
}

func (m *Machine) current() *pb.Deployment {
	if len(m.s.Deployments) == 0 {
		return nil
	}
	return m.s.Deployments[len(m.s.Deployments)-1]
}

func (m *Machine) version() uint64 { return m.current().GetVersion() }
