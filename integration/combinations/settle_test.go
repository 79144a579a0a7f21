//go:build linux

package combinations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// watchFor is how long a run keeps watching after its condition holds. It spans several polls,
// to catch a message that is sent repeatedly.
const watchFor = 350 * time.Millisecond

// view is what an operator sees at one moment.
type view struct {
	status *api.Status
	// open are the messages that are not delivered yet.
	open []api.Message
}

// resume records that the operator resumed a message which was suspended for a reason.
type resume struct {
	at     time.Time
	reason string
}

// removalTime is the maximum duration, on a busy machine, of a removal that started before a
// deployment.
const removalTime = 10 * time.Second

func (r *run) scanSources() error {
	present := map[string]map[int]bool{}
	for _, in := range r.inputs {
		if present[in.source] == nil {
			found, err := r.world.places[in.source].(source).present()
			if err != nil {
				return err
			}
			present[in.source] = found
		}
		if in.atSource = present[in.source][in.file()]; in.atSource {
			in.seen = max(len(r.versions)-1, 0)
			for in.stayed < r.applied && time.Since(r.versions[in.stayed+1].at) > removalTime {
				in.stayed++
			}
		}
	}
	r.noteRejections()
	r.noteMessages()
	r.noteAnswers()
	return nil
}

// noteRejections requires the same causes for rejecting a request as for suspending it.
func (r *run) noteRejections() {
	for _, p := range r.world.places {
		s, ok := p.(*sender)
		if !ok {
			continue
		}
		for number, why := range s.takeRejections() {
			inputs := r.inputs[number-1:][:max(r.inputs[number-1].lines, 1)]
			for _, in := range inputs {
				in.rejected = true
			}
			r.logf("%v was rejected: %s", inputs[0], why)
			if !slices.ContainsFunc(inputs, func(in *input) bool { return r.maySuspend(in, in.put) }) {
				r.report(suspended, "%v was rejected: %s", inputs[0], why)
			}
		}
	}
}

// noteMessages copies the message IDs that the senders have learned to their inputs.
func (r *run) noteMessages() {
	for _, in := range r.inputs {
		if s, ok := r.world.places[in.source].(*sender); ok {
			in.message = cmp.Or(s.messageOf(in.file()), in.message)
		}
	}
}

// observe updates the history. It checks sources before destinations, so that an input that has
// left its source has had a chance to arrive.
func (r *run) observe() (v view, err error) {
	if err := r.scanSources(); err != nil {
		return v, err
	}
	err = r.command(func(ctx context.Context, c *api.Client) error {
		list, err := c.Messages(ctx, api.MessageFilter{Limit: api.MaxMessages})
		if err == nil {
			// A discarded message stays listed for as long as its source keeps the item.
			v.open = slices.DeleteFunc(list.Messages, func(m api.Message) bool { return m.State == api.MessageDiscarded })
		} else if !r.diskFull { // then only the status has to work
			return err
		}
		if v.status, err = c.Status(ctx); err != nil {
			return err
		}
		events, err := c.Events(ctx, r.lastEvent)
		r.noteEvents(events)
		if r.diskFull {
			return nil
		}
		return err
	})
	if err != nil {
		return v, err
	}
	v.shortenNames()
	r.noteRequestIDs(v.open)
	got, err := r.world.collect()
	r.notePauses()
	for place, messages := range got {
		r.noteArrivals(place, messages)
	}
	return v, err
}

// noteRequestIDs learns the IDs of requests whose senders may never be told them.
func (r *run) noteRequestIDs(open []api.Message) {
	for _, m := range open {
		for _, in := range r.inputs {
			if in.message == "" && isSender(in.source) && strings.HasSuffix(m.Key, fmt.Sprintf("/%s-%d", in.name, in.file())) {
				in.message = m.ID
			}
		}
	}
}

// noteEvents also counts a lost lease as a crash, because machine load alone can cause one.
func (r *run) noteEvents(events []api.Event) {
	for _, e := range events {
		if r.lastEvent = e.Index; e.At.Before(r.restoredAt) {
			continue // it was read before the restore
		}
		r.events = append(r.events, e)
		r.checkHostSurvives(e)
		if e.Cause == "lease" || e.Cause == "death" || e.Kind == "node-dead" {
			r.logf("event %s: %s", e.Kind, e.Text)
			r.noteCrash(e.At)
		}
	}
}

func (r *run) noteArrivals(place string, messages []taken) {
	for _, m := range messages {
		lines, encoding := records(m.data)
		r.noteTaken(place, m, lines)
		for i, data := range lines {
			number := numberOf(lineOf(data))
			if number == 0 || m.torn && !r.faultSince(r.began, interruptsAt(place)) {
				r.garbage[place] = append(r.garbage[place], fmt.Sprintf("%d bytes: %.40s", len(data), data))
				continue
			}
			if r.arrivals[place] == nil {
				r.arrivals[place] = map[int][]arrival{}
			}
			r.arrivals[place][number] = append(r.arrivals[place][number], arrival{rank: m.rank, line: i, form: form{m.name, encoding, len(lines)}, lookups: stampsOf(data)})
		}
	}
}

func names(m api.Message, in *input) bool {
	return strings.Contains(m.Name, in.name) || strings.Contains(m.Key, in.name)
}

// inputsOf returns the inputs that a message can be. exact is false if the message does not say,
// as when it comes from a queue.
func (r *run) inputsOf(m api.Message) (inputs []*input, exact bool) {
	for _, in := range r.inputs {
		if names(m, in) {
			inputs = append(inputs, in)
		}
	}
	if len(inputs) > 0 {
		return inputs, true
	}
	for _, in := range r.inputs {
		if r.passesThrough(in, m.Location) {
			inputs = append(inputs, in)
		}
	}
	return inputs, false
}

// checkMessages checks the open messages and the arrivals so far.
func (r *run) checkMessages(v view) {
	for _, in := range r.inputs {
		in.isSuspended = false
	}
	for _, m := range v.open {
		if m.State != api.MessageSuspended {
			continue
		}
		inputs, _ := r.inputsOf(m)
		for _, in := range inputs {
			in.wasSuspended, in.isSuspended = true, true
		}
		last, again := r.resumes[m.ID]
		switch {
		case !slices.ContainsFunc(inputs, func(in *input) bool { return r.maySuspend(in, in.put) }):
			r.report(suspended, "%s of %s: %s", m.Name, m.Location, m.Reason)
		case again && m.Reason == last.reason && m.Since.After(last.at) && r.restarted.Before(last.at) &&
			!slices.ContainsFunc(inputs, func(in *input) bool { return r.maySuspend(in, last.at) }):
			r.report(unresumable, "%s of %s: %s", m.Name, m.Location, m.Reason)
		}
	}
	for _, found := range r.judge(false) {
		r.report(found.kind, "%s", found.detail)
	}
}

// checkNames requires that the messages of files are listed under the files' names. While a
// message has no owner, its name can come only from its history.
func (r *run) checkNames(v view) {
	for _, m := range v.open {
		inputs, exact := r.inputsOf(m)
		if !exact || m.Name != m.Key || !isFolder(adapterOf(inputs[0].source)) || r.faultSince(inputs[0].put, isCrash) {
			continue
		}
		if r.currentPlan(inputs[0]).location["track"] != "none" {
			r.report(unnamed, "a message of %s is %s and listed as %q", m.Location, m.State, m.Name)
		}
	}
}

// await observes until missing returns nothing, and deliveries and suspensions have paused for
// watchFor. If there is no progress within the run's timeout, it returns the last result of
// missing.
func (r *run) await(missing func(view) (*violation, error)) (v view, last *violation, err error) {
	progress, progressAt, heldSince := "", time.Now(), time.Time{}
	mostSuspended := 0
	tick := time.NewTicker(r.s.interval(lookEvery))
	defer tick.Stop()
	for ; r.ctx.Err() == nil; <-tick.C {
		if v, err = r.observe(); err != nil {
			return v, nil, err
		}
		r.checkMessages(v)
		if last, err = missing(v); err != nil || r.has(r.stopAt) {
			return v, nil, err
		}
		if p := r.progress(); p != progress {
			progress, progressAt, heldSince = p, time.Now(), time.Time{}
		}
		if n := v.suspended(); n > mostSuspended {
			mostSuspended, heldSince = n, time.Time{}
		}
		switch {
		case last == nil && heldSince.IsZero():
			heldSince = time.Now()
		case last == nil && time.Since(heldSince) > watchFor:
			return v, nil, nil
		case last != nil && time.Since(progressAt) > r.timeout:
			return v, last, nil
		}
	}
	return v, nil, r.ctx.Err()
}

// progress returns a text that changes whenever an input reaches a new place or leaves its source.
func (r *run) progress() string {
	reached, waiting := 0, 0
	for _, inputs := range r.arrivals {
		reached += len(inputs)
	}
	for _, in := range r.inputs {
		if in.atSource {
			waiting++
		}
	}
	return fmt.Sprint(reached, waiting)
}

var aboutDisk = regexp.MustCompile(`(?i)disk|space`)

// alerted reports whether an alert explains why an input has not been delivered.
func (r *run) alerted(v view, in *input, p plan) bool {
	return slices.ContainsFunc(v.status.Attention, func(a api.Attention) bool {
		if alerts.IsFailoverRisk(&a) {
			return false // nothing has stopped yet
		}
		if r.diskFull {
			return aboutDisk.MatchString(a.Text)
		}
		if strings.Contains(a.Order, "--notice") {
			return false // it is about messages that were delivered
		}
		if a.Kind != "location" && a.Kind != "port" {
			return true
		}
		_, symptoms, _ := strings.Cut(a.Cause, "as a result, ")
		isSymptom := func(p plan) bool { return strings.Contains(symptoms, nameOf(r.deployment(), locations, p.id)+" ") }
		if slices.ContainsFunc(r.allPlans(in), isSymptom) {
			return true
		}
		// Messages for another port can fill the location, and a mail waits for all its parts.
		return slices.ContainsFunc(keys(get[tree](r.deployment(), ports)), func(id string) bool {
			return p.location["to"] == nil && a.Name == nameOf(r.deployment(), ports, id)
		}) || slices.ContainsFunc(r.allPlans(in), func(p plan) bool { return a.Name == nameOf(r.deployment(), locations, p.id) }) ||
			r.passesThrough(in, a.Name) || r.isBehindInputFor(in, a.Name)
	})
}

// passesThrough reports whether one of an input's paths has the named location or port.
func (h *history) passesThrough(in *input, name string) bool {
	return h.anyTarget(in, func(t target) bool { return slices.Contains(t.names, name) })
}

// isBehindInputFor reports whether an ordered location holds an input back, because an older one
// has yet to pass through the named location or port.
func (h *history) isBehindInputFor(in *input, name string) bool {
	p := h.currentPlan(in)
	return get[bool](p.location, "ordered") && slices.ContainsFunc(h.inputs[:in.number-1], func(older *input) bool {
		return h.currentPlan(older).id == p.id && h.passesThrough(older, name) && !h.delivered(older)
	})
}

// isBehindPausedInput reports whether an ordered location holds an input behind one that waits for a window.
func (h *history) isBehindPausedInput(in *input) bool {
	p := h.currentPlan(in)
	return get[bool](p.location, "ordered") && slices.ContainsFunc(h.inputs[:in.number-1], func(older *input) bool {
		ahead := h.currentPlan(older)
		return ahead.id == p.id && ahead.paused() && !h.delivered(older)
	})
}

// settle waits until "nothing needs attention" is either true or no longer claimed: each input
// has been delivered, has an alert, or waits for a time that the deployment has set.
func (r *run) settle() error {
	v, last, err := r.await(func(v view) (*violation, error) {
		paused := len(unpaused(r.deployment())) > 0
		for _, in := range r.inputs {
			p := r.currentPlan(in)
			excused := p.location == nil || p.paused() || paused && p.location["to"] == nil || p.manual() && (!in.polled || r.changedReader(in))
			if (in.atSource || p.queued()) && !excused && !r.delivered(in) && !r.alerted(v, in, p) && !r.isBehindPausedInput(in) {
				return &violation{silent, fmt.Sprintf("%v has reached only %v; %s", in, r.placesWith(in), v)}, nil
			}
		}
		hasAlert := slices.ContainsFunc(v.status.Attention, func(a api.Attention) bool { return a.Type != api.NoticeDeliveryInferred })
		if !hasAlert && v.suspended() > 0 {
			return &violation{silent, fmt.Sprintf("a message is suspended; %s", v)}, nil
		}
		return nil, nil
	})
	if last != nil {
		r.report(last.kind, "%s", last.detail)
		r.excusePolls() // or each later settle would wait again
	}
	r.checkNames(v)
	return err
}

func (v view) lists(in *input) bool {
	return slices.ContainsFunc(v.open, func(m api.Message) bool { return names(m, in) })
}

func (v view) suspended() (n int) {
	for _, m := range v.open {
		if m.State == api.MessageSuspended {
			n++
		}
	}
	return n
}

func (v view) String() string {
	var alerts, open []string
	for _, a := range v.status.Attention {
		alerts = append(alerts, a.Text)
	}
	for _, m := range v.open[:min(len(v.open), 3)] {
		open = append(open, fmt.Sprintf("%s of %s is %s %s", m.Name, m.Location, m.State, m.Reason))
	}
	return fmt.Sprintf("alerts: %q; %d open messages: %q", alerts, len(v.open), open)
}

// decideAll discards the suspended messages, or treats them as a careful operator would.
func (r *run) decideAll(discard bool) error {
	if r.diskFull {
		return nil
	}
	v, err := r.observe()
	if err != nil {
		return err
	}
	r.checkMessages(v)
	return r.decide(v, discard)
}

// decide resumes the suspended messages. It discards those that have no route, those that have
// arrived everywhere, and with discard all that it can identify.
func (r *run) decide(v view, discard bool) error {
	var toResume, toDiscard []string
	for _, m := range v.open {
		if m.State != api.MessageSuspended || !m.Since.After(r.resumes[m.ID].at) && time.Since(r.resumes[m.ID].at) < time.Second {
			continue
		}
		inputs, exact := r.inputsOf(m)
		needed := slices.ContainsFunc(inputs, func(in *input) bool {
			p := r.currentPlan(in)
			if in.put.Before(r.restoredAt) && !in.atSource {
				return !r.delivered(in) // only the backup still lists it
			}
			if in.line > 0 && r.changedTargets(in) && r.delivered(in) {
				return false // a finished part is not sent to a new destination, although its item stays
			}
			if in.resumed && r.changedTargets(in) && slices.ContainsFunc(p.targets, func(t target) bool { return t.refused }) {
				in.discarded = exact // it never finishes, so it is never sent to its ports' new destinations
				return false
			}
			partly := slices.ContainsFunc(in.answers, func(a answer) bool { return a.partial })
			return len(p.targets) > 0 && (!in.rejected || partly) && !r.fulfills(in, p)
		})
		// At least once, a crash between removing a claim's file and settling the claim repeats the claim.
		repeatedClaim := !discard && strings.Contains(m.Reason, "does not have claim file") && r.faultSince(r.began, isCrash)
		giveUp := exact && discard || (exact || repeatedClaim) && !needed
		for _, in := range inputs {
			in.discarded = in.discarded || giveUp && (discard || len(r.currentPlan(in).targets) == 0)
			in.resumed = in.resumed || !giveUp
			in.revived = in.revived || in.rejected && exact && !giveUp && len(r.namesakes(in)) == 0
			if s, ok := r.world.places[in.source].(*sender); ok && giveUp && exact {
				s.withdraw(in.file())
			}
		}
		if giveUp {
			toDiscard = append(toDiscard, m.ID)
		} else {
			toResume, r.resumes[m.ID] = append(toResume, m.ID), resume{time.Now(), m.Reason}
		}
		r.logf("%s of %s: discard %v; suspended because %s", m.Name, m.Location, giveUp, m.Reason)
	}
	return r.command(func(ctx context.Context, c *api.Client) (err error) {
		if len(toResume) > 0 {
			_, err = c.ResumeMessages(ctx, api.MessageCommand{IDs: toResume})
			toResume = nil // the next check shows what is still suspended
		}
		if len(toDiscard) > 0 {
			_, err = c.DiscardMessages(ctx, api.MessageCommand{IDs: toDiscard})
			toDiscard = nil
		}
		return err
	})
}

// finish clears all faults, lets the operator handle suspended messages, and checks the result.
func (r *run) finish() error {
	r.logf("finish")
	err := r.freeDisk(event{})
	for _, f := range slices.Clone(r.faults) {
		if f.until.IsZero() {
			err = errors.Join(err, r.setFault(f, false))
		}
	}
	for _, id := range keys(r.stopped) {
		if r.stopped[id] {
			err = errors.Join(err, r.setStopped(id, false))
		}
	}
	if changes := unpaused(r.deployment()); len(changes) > 0 {
		err = errors.Join(err, r.deploy(edited(r.deployment(), changes), 0))
	}
	if err == nil && slices.ContainsFunc(r.inputs, func(in *input) bool { return in.polled }) {
		err = r.settle() // before further polls hide an abandoned batch
	}
	if err != nil || r.has(r.stopAt) {
		return err
	}
	var polled time.Time
	_, last, err := r.await(func(v view) (*violation, error) {
		if time.Since(polled) > watchFor {
			polled = time.Now()
			for id := range get[tree](r.deployment(), locations) {
				if text(r.deployment(), locations, id, "schedule", "cron") != "" {
					_ = r.once(setLocation(r.fullName(nameOf(r.deployment(), locations, id)), api.LocationPoll))
				}
			}
		}
		return r.unfinished(v), errors.Join(r.decide(v, false), r.removeUnclaimed(v))
	})
	if err != nil || r.has(r.stopAt) {
		return err
	}
	if last != nil {
		r.report(last.kind, "%s", last.detail)
	}
	for _, found := range r.judge(true) {
		r.report(found.kind, "%s", found.detail)
	}
	if err := r.checkProof(last != nil); err != nil || !r.extractsOrders() {
		return err
	}
	return errors.Join(r.checkSearches(), r.checkErasure())
}

// unfinished returns something that must not remain at the end of a run.
func (r *run) unfinished(v view) *violation {
	retaking := false
	for _, in := range r.inputs {
		p := r.currentPlan(in)
		if p.location == nil || in.replaced {
			continue
		}
		retaking = retaking || p.retakes()
		var what string
		switch {
		case (in.atSource || p.queued()) && !r.delivered(in):
			what = fmt.Sprintf("has reached only %v", r.placesWith(in))
		case in.atSource && !p.keeps():
			what = "is still at its source"
		case p.retakes() && !in.discarded && !r.retaken(in):
			what = "was not taken again"
		default:
			continue
		}
		kind := stuck
		if !r.alerted(v, in, p) {
			kind = silent
		}
		return &violation{kind, fmt.Sprintf("%v %s; %s", in, what, v)}
	}
	if retaking {
		return nil // new messages and temporary files never stop coming
	}
	if len(v.open) > 0 {
		return &violation{stuck, v.String()}
	}
	for _, name := range keys(r.world.places) {
		f, ok := r.world.places[name].(*folder)
		if !ok || r.cannotClean(name) {
			continue
		}
		kept := anyLocation(r.deployment(), func(l tree) bool { return l["at"] == name && plan{location: l}.keeps() })
		// After a crash, the content of a claim that was already consumed can be written again.
		emptied := strings.Contains(name, storeRole) && !kept && !r.anyDiscarded() && !r.faultSince(r.began, isCrash)
		files := r.withoutAbandoned(name, slices.DeleteFunc(f.leftovers(emptied), f.isReturnedMarker))
		if !r.faultSince(r.began, interruptsAt(name)) { // which can come between a file and its done file
			done, _ := filepath.Glob(filepath.Join(f.dir, "*"+okSuffix))
			files = append(files, done...)
		}
		if len(files) > 0 {
			return &violation{leftover, fmt.Sprintf("%d files, such as %s", len(files), files[0])}
		}
	}
	return r.leftoverBatch()
}

// retaken reports whether an input has arrived twice, or can have replaced its own first copy.
func (r *run) retaken(in *input) bool {
	n := 0
	for _, place := range r.placesWith(in) {
		n += len(r.arrivals[place][in.number])
	}
	return n > len(r.currentPlan(in).targets)
}

func (r *run) anyDiscarded() bool {
	return slices.ContainsFunc(r.inputs, func(in *input) bool { return in.discarded })
}

// releaseTime is how long the runtime tries to have a delivered message's marker removed.
const releaseTime = 10 * time.Second

// cannotClean reports whether a fault interrupted a destination whose temporary files Fairlead
// cannot find: it has left the deployment, its port may only write, at-least-once delivery has
// recorded no message IDs, a restore has lost them, or the port restarted after the runtime had
// stopped trying.
func (r *run) cannotClean(place string) bool {
	if r.world.destinations[place] == nil || !r.faultSince(r.began, interruptsAt(place)) {
		return false
	}
	for _, f := range r.faults {
		if f.place == place && f.until.Sub(r.downSince[place]) > releaseTime && (r.restarted.After(r.downSince[place]) || r.faultSince(r.downSince[place], isCrash)) {
			return true
		}
	}
	d := r.deployment()
	unlisted := func(at string) bool {
		return !slices.ContainsFunc(keys(get[tree](d, ports)), func(id string) bool {
			return text(d, ports, id, "at") == at && !get[bool](d, ports, id, "endpoint", "write_only")
		})
	}
	return slices.ContainsFunc(sectionsOf(r.s.Deployment, place), unlisted) || slices.ContainsFunc(r.inputs, func(in *input) bool {
		return r.anyTarget(in, func(t target) bool {
			return (t.atLeastOnce || in.restored) && slices.ContainsFunc(t.places(), func(at string) bool { return baseOf(at) == place })
		})
	})
}
