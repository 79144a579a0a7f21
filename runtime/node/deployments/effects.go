package deployments

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/inheritance"
)

// addSources adds the locations' sources to a deployment, and describes how the change affects
// known items.
func (dp *Deployer) addSources(ctx context.Context, c *pb.Deploy, d *config.Deployment) (effects []string, err error) {
	binaries := dp.cfg.Adapters.With(d.Adapters)
	if c.Sources, err = binaries.Sources(d); err != nil {
		return nil, err
	}
	var before *config.Deployment
	var known map[string]*pb.Source // immutable once they are in the ledger
	dp.cfg.Deployed.View(func(s *pb.State) {
		c.Expected = expectedTexts(d)
		if len(s.GetDeployments()) > 0 { // even a new application can inherit records
			before = cmp.Or(dp.cfg.Deployed.OfApplication(s, d.ApplicationName()), &config.Deployment{})
			known = ledger.Current(s, d.ApplicationName()).GetSources()
		}
	})
	if before == nil {
		first := redeployment{to: d, command: c}
		dp.cfg.Ledger.View(func(s *pb.State) {
			effects = append(first.starts(s, ledger.StartHolds(s, c, nil, nil)), first.counters(s)...)
		})
		return effects, nil
	}
	binaries.KeepIdentities(c.Sources, d, before, known)
	c.Renamed = earlierNames(d, before)
	notes, err := dp.limitInheritance(ctx, c, d)
	if err != nil {
		return nil, err
	}
	c.PreviousItemKeys = binaries.ItemKeys(before)
	for name, keys := range binaries.ItemKeys(d) {
		c.Sources[name].ItemKeys = keys
	}
	var records map[string]string
	var ports ledger.Ports
	dp.cfg.Ledger.View(func(s *pb.State) {
		records, ports = ledger.RecordsFor(s, c.Sources, c.Renamed), ledger.PortsAfter(s, c)
	})
	e := redeployment{to: d, command: c, records: records, destinations: ports.DestinationsOf(d.ApplicationName()), undecided: dp.cfg.Ledger.Undecided()}
	e.count(dp.cfg.Ledger.Fates)
	dp.cfg.Ledger.View(func(s *pb.State) { effects = slices.Concat(e.effects(s), e.successions(s), e.counters(s)) })
	removals := dp.portRemovals(c, d)
	return slices.Concat(effects, removals.effects(before, records), dp.backlogEffects(ctx, removals, before), notes, e.changedSteps(before)), nil
}

// limitInheritance keeps a deployment from the records of other applications and sources.
func (dp *Deployer) limitInheritance(ctx context.Context, c *pb.Deploy, d *config.Deployment) (notes []string, err error) {
	var records *inheritance.Records
	dp.cfg.Ledger.View(func(s *pb.State) { records = inheritance.RecordsOf(s) })
	decision := inheritance.Plan(records, inheritance.Request{
		Deployment: d, Command: c, MayDeploy: api.ApplicationsWith(ctx, appname.Deploy).Has, Adapter: dp.cfg.Adapters.With(d.Adapters).Lookup,
	})
	if len(decision.Refusals) > 0 {
		return nil, api.Invalid(decision.Refusals...)
	}
	return decision.Notes, nil
}

// redeployment holds a new deployment and what the ledger knows about the items it affects.
type redeployment struct {
	to      *config.Deployment
	command *pb.Deploy
	// records has the record that each location continues.
	records   map[string]string
	undecided ledger.Undecided
	// destinations are those of the new deployment's send ports.
	destinations map[string]ledger.Destination
	// owed counts, by location, the delivered items that at least one of its ports has not
	// received.
	owed map[string]int
}

// count computes owed.
func (e *redeployment) count(fates func(record string) iter.Seq2[string, *pb.Fate]) {
	e.owed = map[string]int{}
	for name, record := range e.records {
		e.owed[name] = e.lacking(fates(record), e.to.ReceiveLocations[name].To)
	}
}

// effects describes the effects on known items, one sentence each.
func (e *redeployment) effects(s *pb.State) (effects []string) {
	d, c, records, u := e.to, e.command, e.records, e.undecided
	add := func(format string, args ...any) { effects = append(effects, fmt.Sprintf(format, args...)) }
	before, becomes := ledger.Current(s, ledger.ApplicationOf(c)).GetSources(), map[string]string{}
	for name, record := range records {
		becomes[record] = name
	}
	known := func(record string) map[string]*pb.Fate { return s.GetLocations()[record].GetFates() }
	for _, name := range slices.Sorted(maps.Keys(before)) {
		record := ledger.RecordOf(s, name)
		fates, reads, had := known(record), sourceName(c.Sources[name]), sourceName(before[name])
		differing := c.Sources[name].GetIdentity()
		if differing == before[name].GetIdentity() {
			differing = reads
		}
		switch next := becomes[record]; {
		case next == name:
		case next != "":
			add("location %s is renamed to %s and keeps its %s", name, next, knownItems(len(fates)))
		case len(fates) == 0 && len(known(records[name])) == 0:
		case strings.Contains(differing, "${") && len(known(records[name])) == 0:
			add("location %s now reads %s: if that resolves to the same source, %s known", name, reads, itemsStay(len(fates)))
		case reads == "":
			add("location %s is removed; %s still known from %s%s", name, itemsAre(len(fates)), had, waiting(u.Of(record), name))
		default:
			add("location %s now reads %s, from which %s known; %s known from %s in case it is deployed again%s",
				name, reads, noneOr(len(known(records[name]))), itemsStay(len(fates)), had, waiting(u.Of(record), name))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(records)) {
		fates, to := known(records[name]), d.ReceiveLocations[name].To
		if _, former := ledger.LocationOf(s, records[name]); former && before[name] == nil && len(fates) > 0 {
			add("location %s reads %s again, from which %s known", name, sourceName(c.Sources[name]), itemsAre(len(fates)))
		}
		if owed := e.owed[name]; owed > 0 {
			add("location %s: %s delivered under an earlier deployment, but not to all current ports (%s); such items are suspended instead of being removed from the source; list them with `fairlead message list --location %s`",
				name, itemsWere(owed), strings.Join(to, ", "), name)
		}
	}
	return effects
}

func sourceName(s *pb.Source) string { return alerts.SourceName(s.GetIdentity(), s.GetFolder()) }

func waiting(t ledger.Tally, location string) string {
	undecided := t.Intended + t.Suspended
	if undecided == 0 {
		return ""
	}
	return fmt.Sprintf("; %s not delivered: deploy the location again, or see `fairlead message list --location %s`",
		count(undecided, "1 of them is", "%d of them are"), location)
}

func knownItems(n int) string { return count(n, "1 known item", "%d known items") }
func itemsWere(n int) string  { return count(n, "1 item was", "%d items were") }
func itemsAre(n int) string   { return count(n, "1 item is", "%d items are") }
func noneOr(n int) string {
	if n == 0 {
		return "nothing is"
	}
	return itemsAre(n)
}
func itemsStay(n int) string { return count(n, "1 item stays", "%d items stay") }

func count(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return fmt.Sprintf(many, n)
}

// expectedTexts returns a deployment's expect rules in the ledger's encoding.
func expectedTexts(d *config.Deployment) map[string]*pb.Expectations {
	texts := map[string]*pb.Expectations{}
	for location, all := range deployed.Expectations(d) {
		texts[location] = &pb.Expectations{}
		for _, e := range all {
			texts[location].Texts = append(texts[location].Texts, e.Text)
		}
	}
	return texts
}

// earlierNames returns the locations' former names (was), except those that the previous
// deployment already declared. before may be nil.
func earlierNames(d, before *config.Deployment) map[string]string {
	names := map[string]string{}
	for name, l := range d.ReceiveLocations {
		if l.Was != "" && (before == nil || before.ReceiveLocations[name].Was != l.Was) {
			names[name] = l.Was
		}
	}
	return names
}
