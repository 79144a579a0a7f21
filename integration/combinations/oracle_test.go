//go:build linux

package combinations

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// The kinds of violations. Package proof has those of receipts and outcomes.
const (
	lost        = "lost"        // an input left its source and did not reach a destination
	duplicated  = "duplicated"  // without a fault that allows it, or without a report
	reordered   = "reordered"   // at a destination of an ordered location, or among the versions of a record
	misrouted   = "misrouted"   // an input reached a destination that was never meant to get it
	corrupted   = "corrupted"   // a consumer received data that matches no input, or has the wrong encoding
	diverged    = "diverged"    // the copies of an input have different answers of one lookup
	misnamed    = "misnamed"    // a file arrived under the wrong name
	overwritten = "overwritten" // a unique name was used for different content
	stalled     = "stalled"     // an input with a clear path did not arrive in time
	suspended   = "suspended"   // a message was suspended without a cause
	unresumable = "unresumable" // a resumed message was suspended again after its cause was gone
	silent      = "silent"      // an input is not delivered, and no alert says so
	stuck       = "stuck"       // an input is not delivered although nothing blocks it
	unnamed     = "unnamed"     // a message is not listed under its name
	untrue      = "untrue"      // a sender's answer contradicts the destinations or an earlier answer
	unanswered  = "unanswered"  // a sender gets no final answer although the outcome is known
	rerun       = "rerun"       // a call that the reply_from port had refused ran again
	leftover    = "leftover"    // a temporary file or a claim remains at the end
	miscounted  = "miscounted"  // a search for an input does not find exactly one message with an outcome
	leaked      = "leaked"      // an erasure has missed a customer's data, or erased another's
	refused     = "refused"     // a valid deployment was refused
	accepted    = "accepted"    // an invalid deployment was accepted
	failed      = "failed"      // a command failed, or a process panicked
)

// The events by which Fairlead reports an exception from exactly-once delivery.
const (
	possibleDuplicate = "possible-duplicate"
	fileReplaced      = "file-replaced"
)

type violation struct{ kind, detail string }

// input is one file, line, attachment, row or request. Its number is part of its content.
type input struct {
	number               int
	source, folder, name string
	size                 int
	put                  time.Time
	hl7                  bool
	// line, from 1, is set for an input that is one of the lines of a file.
	line, lines int
	// batch is shared by inputs that appeared at their source at the same instant. 0: none.
	batch int
	// isVersion: it must arrive after the earlier inputs with its name.
	isVersion bool
	// growing: its file was listed while it was still being written.
	growing bool
	// restored: it was at its source during a restore, or the backup may have it in a queue.
	restored bool
	// afterRestore: it arrived after the old cluster had stopped.
	afterRestore bool

	// first is the oldest deployment that can have picked up the input. seen is the newest one
	// under which it was seen at its source, and stayed is the oldest one that can still have
	// removed it.
	first, seen, stayed int
	atSource            bool
	// polled is set if a manual poll found the input, so that Fairlead must deliver it.
	polled bool
	// replaced: the partner overwrote or deleted the delivered item.
	replaced                         bool
	wasSuspended, resumed, discarded bool
	// isSuspended: its message was suspended at the last check.
	isSuspended bool
	// rejected: its sender got a final refusal. revived: an operator resumed it nevertheless.
	rejected, revived bool
	// answers are the final answers to its sender, including those that the network lost. refusals are
	// the times at which the destination of reply_from refused it.
	answers  []answer
	refusals []time.Time
	// message is the ID that its sender was told, if any.
	message string

	planCache []plan
}

func (in *input) String() string {
	return fmt.Sprintf("input %d (%s of %s)", in.number, strings.TrimPrefix(in.folder+"/"+in.name, "/"), in.source)
}

// file returns the number of the first input in the same file.
func (in *input) file() int { return in.number - max(in.line-1, 0) }

// arrival is one copy of an input at a destination.
type arrival struct {
	// rank orders the arrivals at one destination. Equal ranks, and 0, mean that it is unknown.
	rank int64
	// line is its position in its message.
	line int
	form form
	// lookups has the answers in its content, by port.
	lookups map[string]string
}

// fault is a crash, an outage or a period of rejections.
type fault struct {
	// place is empty for a crash.
	place     string
	rejection bool
	// until is zero while the fault lasts.
	until time.Time
}

// version is a deployment that Fairlead has accepted.
type version struct {
	deployment tree
	number     uint64
	at         time.Time
}

// history is all that the oracle knows.
type history struct {
	inputs   []*input
	versions []version
	faults   []fault
	// arrivals is indexed by destination and input number. garbage holds the lines that match no
	// input, by destination.
	arrivals map[string]map[int][]arrival
	garbage  map[string][]string
	events   []api.Event
	// strict is the setting of the scenario.
	strict bool
	// restoredAt is the time of the latest restore, if any.
	restoredAt time.Time
	// restarted is the end of the last planned work that can have restarted a host.
	restarted time.Time
	// drainExpired is the end of the last shutdown that outlasted a host's drain_timeout.
	drainExpired time.Time
}

func (h *history) deployment() tree {
	if len(h.versions) == 0 {
		return nil
	}
	return h.versions[len(h.versions)-1].deployment
}

// plans returns an input's plans under the deployments first to last, where a location takes it.
func (h *history) plans(in *input, first, last int) (plans []plan) {
	for _, p := range h.plansByVersion(in)[first:min(last+1, len(h.versions))] {
		if p.location != nil {
			plans = append(plans, p)
		}
	}
	return plans
}

func (h *history) plansByVersion(in *input) []plan {
	for _, v := range h.versions[len(in.planCache):] {
		in.planCache = append(in.planCache, planFor(v.deployment, in))
	}
	return in.planCache
}

// currentPlan needs a deployment.
func (h *history) currentPlan(in *input) plan { return h.plansByVersion(in)[len(h.versions)-1] }

func (h *history) allPlans(in *input) []plan { return h.plans(in, in.first, len(h.versions)) }

func (h *history) anyTarget(in *input, is func(target) bool) bool {
	return slices.ContainsFunc(h.allPlans(in), func(p plan) bool { return slices.ContainsFunc(p.targets, is) })
}

// faultSince reports whether a matching fault was in effect at some time after t.
func (h *history) faultSince(t time.Time, matches func(fault) bool) bool {
	return slices.ContainsFunc(h.faults, func(f fault) bool { return (f.until.IsZero() || f.until.After(t)) && matches(f) })
}

func interrupts(f fault) bool { return !f.rejection }

func isCrash(f fault) bool { return f.place == "" }

// interruptsAt matches the faults that can cut off a send to a place.
func interruptsAt(place string) func(fault) bool {
	return func(f fault) bool { return isCrash(f) || f.place == baseOf(place) && !f.rejection }
}

func rejectsAt(place string) func(fault) bool {
	return func(f fault) bool { return f.place == baseOf(place) && f.rejection }
}

// reports counts the events of a kind that name an input. Behind a queue an input has no name,
// so there every event about one of its ports counts.
func (h *history) reports(kind string, in *input) (n int) {
	stem := stemOf(in.name) // a part's name has its number after this
	controlID := fmt.Sprintf("%06d", in.number)
	for _, e := range h.events {
		named := strings.Contains(e.Text, stem) || in.message != "" && strings.Contains(e.Text, in.message) // a request's parts are named by its ID
		named = named || adapterOf(in.source) == "mllp" && strings.Contains(e.Text, controlID)
		if e.Kind == kind && (named || h.anyTarget(in, func(t target) bool {
			return t.queued && strings.Contains(e.Text, "port "+t.names[len(t.names)-2]+":")
		})) {
			n++
		}
	}
	return n
}

// namesakes returns the inputs in other files of the same name.
func (h *history) namesakes(in *input) []*input {
	return slices.DeleteFunc(slices.Clone(h.inputs), func(o *input) bool { return o.file() == in.file() || o.name != in.name })
}

// reached reports whether a target has an input, or had it until a reported replacement. An
// input that the target refuses must have been suspended instead.
func (h *history) reached(in *input, t target) bool {
	if slices.ContainsFunc(t.places(), func(place string) bool { return len(h.arrivals[place][in.number]) > 0 }) {
		return true
	}
	if t.refused {
		return in.wasSuspended
	}
	if onConflict(t.port) != "replace" {
		return false
	}
	// Each replacement needs a report of its own. Older inputs use up the reports first.
	others, missing := h.namesakes(in), 1
	for _, o := range others {
		arrived := func(t target) bool { return len(h.arrivals[text(t.port, "at")][o.number]) > 0 }
		here := func(ot target) bool { return ot.port["at"] == t.port["at"] }
		if o.number < in.number && !o.discarded && !o.rejected && h.anyTarget(o, here) && !h.anyTarget(o, arrived) {
			missing++
		}
	}
	return len(others) > 0 && h.reports(fileReplaced, in) >= missing
}

func (h *history) fulfills(in *input, p plan) bool {
	return p.dropped || len(p.targets) > 0 && !slices.ContainsFunc(p.targets, func(t target) bool { return !h.reached(in, t) })
}

// delivered reports whether an input has reached all destinations of one deployment. If it has
// left its source, that must be a deployment which can have removed it.
func (h *history) delivered(in *input) bool {
	if in.discarded || in.rejected && !in.revived {
		return true
	}
	if in.atSource || in.replaced {
		return slices.ContainsFunc(h.allPlans(in), func(p plan) bool { return h.fulfills(in, p) })
	}
	first := in.stayed
	if isMailbox(adapterOf(in.source)) || in.line > 0 {
		first = in.first // a finished attachment or part stays until the rest of its item is finished
	}
	plans := h.plans(in, first, in.seen+1)
	if isSender(in.source) {
		plans = h.allPlans(in) // a repeat gets the first answer, and a stored request is delivered later
	}
	for i, p := range plans {
		if !p.keeps() && (h.fulfills(in, p) || i > 0 && h.straddles(in, plans[i-1], p)) {
			return true
		}
	}
	return false
}

// straddles reports whether an input was in flight while a deployment repointed several of its
// ports: each port has delivered it, some before the change and some after.
func (h *history) straddles(in *input, before, after plan) bool {
	if len(before.targets) != len(after.targets) {
		return false
	}
	early, late := false, false
	for i, t := range after.targets {
		was, is := h.reached(in, before.targets[i]), h.reached(in, t)
		if !was && !is {
			return false
		}
		early, late = early || !is, late || !was
	}
	return early && late
}

// judge returns the violations in what has arrived. With final it also requires that nothing is
// missing, and that duplicates have been reported.
func (h *history) judge(final bool) (found []violation) {
	add := func(kind, format string, args ...any) {
		found = append(found, violation{kind, fmt.Sprintf(format, args...)})
	}
	for _, in := range h.inputs {
		if final && !in.atSource && !h.delivered(in) {
			add(lost, "%v has left its source and reached only %v", in, h.placesWith(in))
		}
		if v := h.checkLookups(in); v != nil {
			found = append(found, *v)
		}
		if v := h.checkAnswers(in, final); v != nil {
			found = append(found, *v)
		}
		for _, place := range h.placesWith(in) {
			for _, a := range h.arrivals[place][in.number] {
				if !h.strict {
					break
				}
				if v := h.checkForm(in, place, a.form); v != nil {
					found = append(found, *v)
				}
			}
			if !h.anyTarget(in, func(t target) bool { return slices.Contains(t.places(), place) }) {
				add(misrouted, "%v arrived at %s", in, place)
			} else if in.rejected && !h.mayHaveRejected(in, place) {
				add(misrouted, "%v arrived at %s although its sender was told that it was rejected", in, place)
			} else if n := h.copies(in, place); n > 1 {
				if why := h.whyNoDuplicate(in, place, n, final); why != "" {
					add(duplicated, "%v arrived %d times at %s %s", in, n, place, why)
				}
			}
		}
	}
	for _, place := range keys(h.arrivals) {
		if a, b := h.staleVersion(place); a != nil {
			add(reordered, "%v arrived at %s after its newer version, %v", a, place, b)
		}
		if a, b := h.overtaken(place); a != nil {
			add(reordered, "%v arrived at %s after %v", a, place, b)
		}
	}
	for _, place := range keys(h.garbage) {
		add(corrupted, "the consumer of %s took %q", place, h.garbage[place][0])
	}
	return slices.Concat(found, h.checkNumbers(final), h.checkUniqueNames())
}

func (h *history) placesWith(in *input) []string {
	return slices.DeleteFunc(keys(h.arrivals), func(place string) bool { return len(h.arrivals[place][in.number]) == 0 })
}

// copies counts an input's arrivals at a place. Those at the backup count too, unless the port
// has had several destinations.
func (h *history) copies(in *input, place string) int {
	n := len(h.arrivals[place][in.number])
	for backup := range h.arrivals {
		with := func(same bool) bool {
			return h.anyTarget(in, func(t target) bool { return t.backup["at"] == backup && (t.port["at"] == place) == same })
		}
		if len(h.arrivals[backup][in.number]) > 0 && with(true) && !with(false) {
			n++
		}
	}
	return n
}

// whyNoDuplicate explains why n copies of an input at a place break the guarantees. It returns ""
// if they are allowed.
func (h *history) whyNoDuplicate(in *input, place string, n int, final bool) string {
	here := func(is func(target) bool) bool {
		return h.anyTarget(in, func(t target) bool { return slices.Contains(t.places(), place) && is(t) })
	}
	if slices.ContainsFunc(h.allPlans(in), plan.retakes) && n <= 2+int(time.Since(in.put)/retakeInterval) {
		return ""
	}
	if in.resumed && h.changedReader(in) {
		return "" // Fairlead asked, and the operator chose to send it
	}
	if here(func(t target) bool { return t.atLeastOnce }) && h.faultSince(in.put, interrupts) {
		return ""
	}
	if in.restored && n == 2 {
		return h.whyNoRestoredCopy(in, place, here(func(t target) bool { return t.suspendsInDoubt }), final)
	}
	// A send that an outage cut off may have arrived when the backup takes over.
	toBackup := n == 2 && len(h.arrivals[place][in.number]) == 1
	switch {
	case !h.faultSince(in.put, interruptsAt(place)) && !h.drainExpired.After(in.put):
		return "without a crash, an outage or an expired drain_timeout"
	case !toBackup && !here(func(t target) bool { return canDuplicate(t.port) }):
		return "although the destination can prevent that"
	case final && h.reports(possibleDuplicate, in) == 0:
		return "without a " + possibleDuplicate + " event"
	}
	return ""
}

// changedReader reports whether an input has belonged to more than one location.
func (h *history) changedReader(in *input) bool {
	plans := h.allPlans(in)
	return slices.ContainsFunc(plans, func(p plan) bool { return p.id != plans[0].id })
}

// changedTargets reports whether an input has had more than one set of ports or destinations.
func (h *history) changedTargets(in *input) bool {
	sets := map[string]bool{}
	for _, p := range h.allPlans(in) {
		var set []string
		for _, t := range p.targets {
			set = append(set, t.places()...)
		}
		sets[fmt.Sprint(set)] = true
	}
	return len(sets) > 1
}

// lane returns the same key for inputs that must arrive at a place in order, and "" for an input
// with no ordering guarantee.
func (h *history) lane(in *input, place string) string {
	plans := h.allPlans(in)
	if len(plans) == 0 || h.changedReader(in) || h.changedTargets(in) {
		return ""
	}
	l := plans[0].location
	if in.wasSuspended && l["on_failure"] != "hold" || h.anyTarget(in, func(t target) bool {
		return slices.Contains(t.places(), place) && (!t.ordered || in.wasSuspended && t.queued)
	}) {
		return ""
	}
	if l["order_by"] != nil {
		return plans[0].id + "/" + in.folder
	}
	return plans[0].id
}

// listingTime is the maximum duration of a directory listing. A listing can miss a file and show
// a newer one that appeared while it ran, so such files have no defined order.
const listingTime = time.Second

// overtaken returns an input whose first copy arrived at a place after that of a newer input.
func (h *history) overtaken(place string) (older, younger *input) {
	lanes := map[string][]*input{}
	for _, b := range h.inputs {
		copies := h.arrivals[place][b.number]
		if len(copies) == 0 || copies[0].rank == 0 {
			continue
		}
		lane := h.lane(b, place)
		if lane == "" {
			continue
		}
		for _, a := range lanes[lane] {
			defined := a.growing || a.batch != 0 && a.batch == b.batch || b.put.Sub(a.put) > listingTime
			// The first copy of a may have been overwritten, and sent again.
			unique := len(h.namesakes(a)) == 0
			x, y := h.arrivals[place][a.number][0], copies[0]
			sameFile := x.rank == y.rank && x.form == y.form && messageID.MatchString(x.form.name)
			if defined && unique && (x.rank > y.rank || sameFile && x.line > y.line) {
				return a, b
			}
		}
		lanes[lane] = append(lanes[lane], b)
	}
	return nil, nil
}

// maySuspend reports whether anything since a given time justifies the suspension of an input.
func (h *history) maySuspend(in *input, since time.Time) bool {
	plans := h.allPlans(in)
	if slices.ContainsFunc(plans, func(p plan) bool { return len(p.targets) == 0 && !p.dropped }) {
		return true
	}
	if h.versions[len(h.versions)-1].at.After(since) && (h.changedTargets(in) || h.changedReader(in)) {
		return true
	}
	if slices.ContainsFunc(plans, plan.retakes) && h.faultSince(since, isCrash) {
		return true // the interval can end before the interrupted message is picked up again
	}
	if h.restoredAt.After(since) && !in.atSource {
		return true // the backup can list it as in flight
	}
	if in.restored && h.restoredAt.After(since) && h.deployment()["counters"] != nil {
		return true // its number may be lost
	}
	overwrites := func(t target) bool { return onConflict(t.port) == "replace" && t.port["batch"] == nil }
	if in.restored && h.restoredAt.After(since) && h.anyTarget(in, overwrites) {
		return true // it could replace a newer file
	}
	repeats := len(h.namesakes(in)) > 0 || slices.ContainsFunc(plans, plan.retakes)
	return h.anyTarget(in, func(t target) bool {
		place := text(t.port, "at")
		// A crash or an outage fails a send, which may use up the port's attempts.
		fragile := t.suspendsInDoubt || get[any](t.port, "retry", "attempts") != nil
		return t.refused || onConflict(t.port) == "fail" && repeats ||
			h.faultSince(since, rejectsAt(place)) || fragile && h.faultSince(since, interruptsAt(place)) ||
			h.mayUseBackup(t, since) && h.faultSince(since, rejectsAt(text(t.backup, "at")))
	})
}

// mayUseBackup reports whether backup_after can have diverted a message since a given time. A port is
// also unreachable while its host moves or restarts.
func (h *history) mayUseBackup(t target, since time.Time) bool {
	unreachable := h.restarted.After(since) || h.faultSince(since, interruptsAt(text(t.port, "at")))
	return t.port["backup_after"] != nil && unreachable
}
