package delivery

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/ports"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/sources"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// A correction is a stored item that replaces a suspended one. It starts with the fate of a resumed
// message, in which the original's deliveries count as done, so its delivery takes the usual steps.

// CheckCorrectable returns an error if no content could safely replace a suspended item.
func CheckCorrectable(cfg *Config, job items.Job) error {
	fate := job.Fate
	redirectedParts := fate.GetParts().IsSplit() && len(fate.GetPending()) > 0
	switch {
	case items.IsInDoubt(fate), fate.GetUnclear():
		return errors.New("a port may have it without having confirmed it; check the destination, then resume or discard the message")
	case fate.Suspension().Code == reasons.Edited:
		return errors.New("an earlier version of the file was partly delivered; submit the missing parts under another name, and discard the message")
	case items.HasOpenChain(fate):
		return errors.New("a call was made for it, or a port has its result; resume or discard it")
	case job.IsResponse():
		return errors.New("it is a port's response; resume or discard it")
	case fate.IsRequest() && cfg.ReplyFrom != "":
		return errors.New("its sender expects a reply; discard it, and have the sender submit a corrected request")
	case redirectedParts && items.IsPartlySent(fate), fate.GetParts().GetCatchingUp():
		return errors.New("its ports changed after some of its parts were delivered; resume or discard it")
	}
	return nil
}

// ReadSuspended reads a suspended item from its source or the store. With a session, the source must
// still have the same content. The caller must call free, even after an error.
func ReadSuspended(ctx context.Context, cfg *Config, job items.Job, session *sources.Session) (m *Message, free func(), _ error) {
	d := New(cfg, job, session)
	free = func() { d.reader.room.Free() }
	stored := cfg.Store.Has(job.Key())
	err := d.reread(ctx)
	recorded := job.Fate.GetContent()
	current := d.reader.hash
	if err == nil && stored && session != nil {
		var atSource *adapterpb.Content
		atSource, _, err = d.reader.take(ctx, nil)
		recorded = d.reader.hash
		current = d.fate.hashOf(atSource)
	}
	switch {
	case ports.KindOf(err) == adapterpb.Error_GONE:
		return nil, free, items.ErrChangedAtSource
	case err != nil:
		return nil, free, fmt.Errorf("read the original: %w", err)
	case d.reader.file != "":
		return nil, free, errors.New("it is a claim, whose content is at another location")
	case recorded != 0 && recorded != current:
		return nil, free, items.ErrChangedAtSource
	}
	return d.m, free, nil
}

// Correction is the input of PlanCorrection.
type Correction struct {
	// ID, Item and Parts are those of the new message.
	ID    string
	Item  *adapterpb.Item
	Parts []*adapterpb.Part
	// Original and Fate are those of the suspended message.
	Original *Message
	Fate     *pb.Fate
}

// CorrectionPlan describes how a correction will be delivered.
type CorrectionPlan struct {
	// Fate is the correction's first fate.
	Fate *pb.Fate
	// SkippedPorts have the original, or one of its unfinished parts.
	Ports, SkippedPorts []string
	// SkippedParts are finished. FailingParts still fail a step or match no route.
	SkippedParts, FailingParts int
	// Warnings name the ports whose steps fail on the correction, drop it, or could not check it.
	Warnings []string
}

// PlanCorrection runs the location's steps, the routes and the ports' steps on a correction, without
// recording or sending anything.
func PlanCorrection(ctx context.Context, cfg *Config, c Correction) (*CorrectionPlan, error) {
	d, err := c.process(ctx, cfg, c.Parts)
	if err != nil {
		return nil, fmt.Errorf("the corrected content fails: %w", err)
	}
	defer d.steps.room.Free()
	limited, cancel := context.WithTimeout(ctx, portPreviewTimeout)
	defer cancel()
	p := &correctionPlanner{ports: &cfg.Ports, choice: &d.choice, preview: portPreview{ports: &cfg.Ports, runner: &d.runner}}
	if c.Fate.GetParts().IsSplit() && items.IsPartlySent(c.Fate) {
		if err := c.compareFinishedParts(ctx, cfg, d.steps.parts); err != nil {
			return nil, err
		}
		p.earlier = c.Fate.GetParts()
	}
	if d.steps.parts == nil {
		p.Fate, err = p.planMessage(limited, d.steps.m, c.Fate)
	} else {
		p.Fate, err = p.planParts(limited, c, d.steps.parts)
	}
	if err == nil {
		p.Warnings, err = p.preview.result(d.steps.parts != nil)
	}
	if err != nil {
		return nil, err
	}
	details := p.Fate.Details()
	details.Steps = d.steps.id
	details.Name = c.Fate.GetName() // identifies the message if its content is lost
	details.OrderKey = c.Fate.GetOrderKey()
	details.Correction = &pb.Correction{Replaces: c.Fate.GetMessageId(), Served: servedPorts(c.Fate)}
	p.Fate.SetDetails(details)
	p.Fate.Recall = true // like a resumed message, it holds its lane
	return &p.CorrectionPlan, nil
}

// process runs the location's steps on content, as if it were the correction's.
func (c *Correction) process(ctx context.Context, cfg *Config, parts []*adapterpb.Part) (*Delivery, error) {
	d := New(cfg, items.Job{Candidate: items.Candidate{Item: c.Item, Kind: items.Stored}}, nil)
	silent := cfg.Observers
	silent.AddHistory = nil
	silent.Failpoint = nil
	d.recorder.to = &silent
	d.recorder.id = c.ID
	d.halt.signal(errors.New("the location's steps cannot run now; check its last error")) // instead of waiting for them
	err := d.steps.run(ctx, d.reader.message(&adapterpb.Content{Parts: parts}), cfg.Steps, cfg.StepsID)
	if err != nil {
		d.steps.room.Free()
	}
	return d, err
}

// compareFinishedParts returns an error unless every finished part is unchanged and in its place.
// Parts are skipped by position, so anything else would lose or duplicate a record.
func (c *Correction) compareFinishedParts(ctx context.Context, cfg *Config, corrected *partSet) error {
	const advice = "or submit the unfinished parts as a new item and discard this message"
	was := c.Fate.GetParts()
	if corrected == nil || corrected.count != int(was.GetCount()) {
		return fmt.Errorf("it was partly delivered, so the corrected content must also have %d parts; correct the whole file, %s", was.GetCount(), advice)
	}
	d, err := c.process(ctx, cfg, c.Original.GetParts())
	if err != nil {
		return fmt.Errorf("split the original again: %w", err)
	}
	defer d.steps.room.Free()
	if !bytes.Equal(d.steps.digest(), was.GetDigest()) {
		return errors.New("it was partly delivered, and the current steps split it differently; deploy the earlier steps, " + advice)
	}
	before, err := d.steps.parts.hashes()
	if err != nil {
		return err
	}
	after, err := corrected.hashes()
	if err != nil {
		return err
	}
	open := openParts(was)
	for i := range was.GetNext() {
		if _, unfinished := open[i]; !unfinished && before[i] != after[i] {
			return fmt.Errorf("part %d is already finished, but differs in the corrected content; change only the unfinished parts, %s", i+1, advice)
		}
	}
	return nil
}

func (s *partSet) hashes() (all []uint64, _ error) {
	for o, err := range s.outcomes {
		if err != nil {
			return nil, err
		}
		all = append(all, items.ContentHash(o.Message.GetParts()))
	}
	return all, nil
}

func openParts(parts *pb.Parts) map[uint32]*pb.Fate {
	open := map[uint32]*pb.Fate{}
	for _, p := range parts.GetOpen() {
		open[p.GetIndex()] = p.GetFate()
	}
	return open
}

// servedPorts returns the ports that have a message or one that it replaces.
func servedPorts(f *pb.Fate) []string {
	return union(f.GetDelivered(), f.GetCorrection().GetServed())
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// correctionPlanner builds a CorrectionPlan.
type correctionPlanner struct {
	CorrectionPlan

	ports   *Ports
	choice  *portChoice
	preview portPreview
	// earlier has the original's parts. It is nil unless some of them were delivered.
	earlier *pb.Parts
}

// planMessage returns the first fate of a corrected message or part, which replaces the fate was.
func (p *correctionPlanner) planMessage(ctx context.Context, m *Message, was *pb.Fate) (*pb.Fate, error) {
	routed, err := p.choice.portsOf(m)
	if err != nil {
		return nil, fmt.Errorf("routing the corrected content failed: %w", err)
	}
	if len(routed) == 0 {
		return nil, errors.New("no route matches the corrected content")
	}
	fate := &pb.Fate{State: pb.Fate_INTENDED, MessageId: m.GetId()}
	served := servedPorts(was)
	if len(served) == 0 {
		p.Ports = union(p.Ports, routed)
		p.preview.run(ctx, m, routed)
		return fate, nil
	}
	details := &pb.FateDetails{Waived: union(was.GetWaived(), served), Seeds: was.GetSeeds(), Correction: &pb.Correction{Served: served}}
	for _, port := range routed {
		if p.ports.HasMessage(was, port) {
			continue
		}
		destination := p.ports.Policy(port).Destination
		wasPending := slices.ContainsFunc(was.GetPending(), func(name string) bool { return destination.IsPort(name, port) })
		if !wasPending { // two banks could execute the same payment
			return nil, fmt.Errorf("the original was delivered to %s, and the corrected content is routed to another port, %s; discard the message and submit the content as a new item",
				strings.Join(served, ", "), port)
		}
		fate.Pending = append(fate.Pending, port)
		details.Progress = append(details.Progress, &pb.Progress{Port: port, State: pb.Progress_UNSENT})
	}
	if len(fate.Pending) == 0 {
		return nil, errors.New("the corrected content is routed only to ports that no longer need the message; resume or discard it")
	}
	fate.SetDetails(details)
	p.Ports = union(p.Ports, fate.Pending)
	p.preview.run(ctx, m, fate.Pending)
	p.SkippedPorts = union(p.SkippedPorts, served)
	return fate, nil
}

// planParts returns the first fate of a correction that is split.
func (p *correctionPlanner) planParts(ctx context.Context, c Correction, parts *partSet) (*pb.Fate, error) {
	if len(servedPorts(c.Fate)) > 0 {
		return nil, errors.New("a port has the original as one message, but the steps split or drop the corrected content")
	}
	state := parts.state(p.earlier.GetNext(), 1)
	state.Path = p.earlier.GetPath()
	open := openParts(p.earlier)
	var firstFailure error
	for o, err := range parts.outcomes {
		if err != nil {
			return nil, err
		}
		index := uint32(o.Index)
		was, isOpen := open[index]
		if index < state.Next && !isOpen {
			p.SkippedParts++
			continue
		}
		fate, err := p.planPart(ctx, o, was)
		if err != nil {
			err = fmt.Errorf("part %d: %w", index+1, err)
			firstFailure = cmp.Or(firstFailure, err)
			p.FailingParts++
		}
		switch served := len(servedPorts(was)) > 0; {
		case served && err != nil:
			return nil, err
		case served:
			state.Open = append(state.Open, &pb.OpenPart{Index: index, Fate: fate})
		case isOpen:
			state.Open = append(state.Open, &pb.OpenPart{Index: index})
		}
	}
	if len(p.Ports) == 0 {
		return nil, cmp.Or(firstFailure, errors.New("the steps drop the corrected content; discard the message instead"))
	}
	fate := &pb.Fate{State: pb.Fate_INTENDED, MessageId: c.ID}
	if p.earlier != nil {
		fate.SetDetails(&pb.FateDetails{Parts: state})
	}
	return fate, nil
}

func (p *correctionPlanner) planPart(ctx context.Context, o pipeline.Outcome, was *pb.Fate) (*pb.Fate, error) {
	switch {
	case o.Failure != nil:
		return nil, o.Failure
	case o.Dropped != "":
		return nil, nil
	}
	return p.planMessage(ctx, o.Message, was)
}

// recordCorrection links an original to its replacement. The delivery does that, because the command
// may have been interrupted after its commit.
func (rec *recorder) recordCorrection(original string) {
	if rec.hasHistory() {
		rec.to.AddHistory(Event{At: time.Now(), Message: original, Location: rec.to.Location, Kind: apitypes.StepReplaced, Text: apitypes.ReplacedByPrefix + rec.id})
	}
}
