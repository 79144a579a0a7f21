package view

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Each message of a journey takes a query to every node.
const (
	maxJourney      = 50
	maxJourneyParts = 10
	journeyTimeout  = 5 * time.Second
)

// AddJourney sets the Journey of a message that calls or embedded queues connect to others, and its
// links through those queues. It omits the messages whose history is unavailable.
func (v *View) AddJourney(ctx context.Context, m *api.Message) {
	j := &journey{
		view: v, readers: func(string) []string { return nil },
		records: map[string]*tracking.Record{}, added: map[string]bool{}, pickedUp: map[queuedAt][]string{},
	}
	if v.cfg.QueueReaders != nil {
		j.readers = v.cfg.QueueReaders()
	}
	hasCause := m.Context[itemcontext.ResponseOf] != "" || m.Context[itemcontext.QueuedAs] != ""
	if !hasCause && !slices.ContainsFunc(m.History, j.causesMessage) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, journeyTimeout)
	defer cancel()
	var ancestors []string
	for id := m.ID; id != "" && len(ancestors) < maxJourney; id = j.causeOf(ctx, id) {
		ancestors = append(ancestors, id)
	}
	for _, id := range slices.Backward(ancestors) {
		j.add(ctx, id)
	}
	if !j.added[m.ID] || len(j.added) == 1 {
		return
	}
	m.Journey = j.steps
	m.QueuedAs = j.senderOf(ctx, j.record(ctx, m.ID))
	for i := range m.Ports {
		m.Ports[i].PickedUpAs = j.pickedUp[queuedAt{m.ID, m.Ports[i].Port}]
	}
}

type journey struct {
	view *View
	// readers returns the locations that read a port's embedded queue.
	readers  func(port string) []string
	records  map[string]*tracking.Record // nil for a message that was not found
	added    map[string]bool
	pickedUp map[queuedAt][]string
	steps    []api.Step
}

// queuedAt is a message that a port has put into an embedded queue.
type queuedAt struct{ message, port string }

func (j *journey) causesMessage(s api.Step) bool {
	return s.Kind == tracking.Responded || s.Kind == tracking.Sent && len(j.readers(s.Port)) > 0
}

// causeOf returns the ID of the message that id is a part of, a response to, or was queued as, or "".
func (j *journey) causeOf(ctx context.Context, id string) string {
	r := j.record(ctx, id)
	if r == nil {
		return ""
	}
	parent, _ := pipeline.ParentOf(r.Message, r.Context)
	if cause := cmp.Or(parent, r.Context[itemcontext.ResponseOf]); cause != "" {
		return cause
	}
	return j.senderOf(ctx, r)
}

// senderOf returns the ID of the message that a port put into the queue from which r came, or "". Any
// producer can set the property, so the sender's history must agree.
func (j *journey) senderOf(ctx context.Context, r *tracking.Record) string {
	sender := j.record(ctx, r.Context[itemcontext.QueuedAs])
	if sender == nil {
		return ""
	}
	for _, e := range sender.Steps {
		if e.Kind == tracking.Sent && slices.Contains(j.readers(e.Port), r.Location) {
			return sender.Message
		}
	}
	return ""
}

// record returns a message's history, or nil. It ignores the locations that the user may not see.
func (j *journey) record(ctx context.Context, id string) *tracking.Record {
	if r, asked := j.records[id]; asked || id == "" || len(j.records) >= maxJourney {
		return r
	}
	j.records[id] = nil
	page, err := j.view.histories(ctx, &peerpb.HistoryRequest{Message: id, Limit: tracking.MaxLimit})
	found := err == nil && len(page.Records) > 0
	if found && api.ApplicationsWith(ctx, appname.View).Owns(page.Records[0].Location) {
		j.records[id] = &page.Records[0]
	}
	return j.records[id]
}

// add appends the steps of a message, and then those of the messages that it has caused.
func (j *journey) add(ctx context.Context, id string) {
	r := j.record(ctx, id)
	if r == nil || j.added[id] {
		return
	}
	j.added[id] = true
	for _, e := range r.Steps {
		step := j.view.stepOf(&e)
		step.Message = id
		step.Location = r.Location
		j.steps = append(j.steps, step)
	}
	for _, e := range r.Steps {
		switch {
		case e.Kind == tracking.Responded:
			j.add(ctx, pipeline.ResponseID(id, e.Port))
		case e.Kind == tracking.Split && r.Context[itemcontext.ResponseOf] != "":
			j.addParts(ctx, id)
		case e.Kind == tracking.Sent:
			j.addPickedUp(ctx, queuedAt{id, e.Port})
		}
	}
}

// addPickedUp adds the messages that locations have picked up from a port's embedded queue.
func (j *journey) addPickedUp(ctx context.Context, sent queuedAt) {
	for _, location := range j.readers(sent.port) {
		page, err := j.view.histories(ctx, &peerpb.HistoryRequest{Location: location, Text: sent.message, Limit: maxJourney})
		if err != nil {
			return
		}
		for _, r := range slices.Backward(page.Records) {
			// Parts and responses inherit the property, and may crowd their item out of the page.
			parent, _ := pipeline.ParentOf(r.Message, r.Context)
			id := cmp.Or(r.Context[itemcontext.ItemID], parent, r.Message)
			if r.Context[itemcontext.QueuedAs] != sent.message || slices.Contains(j.pickedUp[sent], id) {
				continue
			}
			if j.add(ctx, id); j.added[id] {
				j.pickedUp[sent] = append(j.pickedUp[sent], id)
			}
		}
	}
}

func (j *journey) addParts(ctx context.Context, id string) {
	for i := 0; i < maxJourneyParts && j.record(ctx, pipeline.PartID(id, i)) != nil; i++ {
		j.add(ctx, pipeline.PartID(id, i))
	}
}
