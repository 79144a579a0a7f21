package view

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// Every view gets a message's outcome from addOutcomes, which needs the message's whole record.

func hasEnded(m *api.Message) bool { return outcome.IsEndState(m.State) }

// addOutcomes sets the outcome of each message, and of its ports, from the record at the same index.
func (x *items) addOutcomes(ctx context.Context, messages []api.Message, records []tracking.Record) {
	known := make([]*outcome.Message, len(messages))
	for i := range messages {
		m := &messages[i]
		known[i] = outcome.Of(records[i].Steps, x.endInLedger(m))
		known[i].Await(m.Pending)
		m.Ports = known[i].Ports(hasEnded(m))
		m.Split = known[i].IsSplit()
		for j := range m.Ports {
			m.Ports[j].RenamedTo = x.currentName(m.Ports[j].Port)
		}
	}
	x.followBatches(ctx, messages, known, records)
	for i := range messages {
		if m := &messages[i]; hasEnded(m) {
			m.Outcome = known[i].Summary(m.Ports)
		}
	}
	x.followResults(ctx, messages, records)
	x.addSenderReceipts(ctx, messages, records)
}

// currentName returns the latest name of a port that was renamed, or "".
func (x *items) currentName(port string) string {
	if _, deployed := x.port(port); deployed {
		return ""
	}
	name, known := x.portNames[port]
	if !known {
		x.v.cfg.Ledger.View(func(s *pb.State) {
			ports := ledger.PortsOf(s)
			name = ports.LastName(port)
			// A port with batches may get a new store with its name, and keeps only its sender's destination.
			if batching, ok := strings.CutSuffix(ports.LastName(port+batchconfig.SenderSuffix), batchconfig.SenderSuffix); ok {
				name = cmp.Or(name, batching)
			}
		})
		x.portNames[port] = name
	}
	return name
}

func (x *items) isSamePort(a, b string) bool {
	return cmp.Or(x.currentName(a), a) == cmp.Or(x.currentName(b), b)
}

// followResults fetches the results of the delivered messages' calls, and applies their outcomes.
func (x *items) followResults(ctx context.Context, messages []api.Message, records []tracking.Record) {
	var results []tracking.Record
	callers := map[string]*api.Message{} // by the result's ID
	for i := range messages {
		for _, step := range records[i].Steps {
			if step.Kind != tracking.Responded || messages[i].Outcome != apitypes.OutcomeDelivered {
				continue
			}
			if id := responseOf(&step); callers[id] == nil {
				callers[id] = &messages[i]
				results = append(results, tracking.Record{Message: id})
			}
		}
	}
	if len(results) == 0 {
		return
	}
	x.v.completePartial(ctx, results)
	results = x.proven(ctx, results)
	outcomes := map[string]string{}
	for _, result := range x.messagesOf(ctx, &api.MessageFilter{}, results) {
		outcomes[result.ID] = result.Outcome
	}
	for id, caller := range callers {
		result, recorded := outcomes[id]
		caller.Outcome = outcome.WithResult(caller.Outcome, result, recorded)
	}
}

// responseOf returns the ID of the message that a responded step has started.
func responseOf(step *tracking.Entry) string {
	if step.Decision != nil {
		return step.Decision.Result
	}
	return pipeline.ResponseID(step.Message, step.Port)
}

// addLedgerOutcomes is addOutcomes for those of the messages that were built from the ledger alone.
func (x *items) addLedgerOutcomes(ctx context.Context, messages []api.Message) {
	var indexes []int
	var begun []api.Message
	pending := make([]apitypes.PortOutcome, 0, len(messages)) // one allocation for a long list
	for i := range messages {
		switch m := &messages[i]; {
		case m.Ports != nil || m.Outcome != "":
		case m.ID != "" && (hasEnded(m) || len(m.Delivered) > 0):
			indexes = append(indexes, i)
			begun = append(begun, *m)
		default: // no port has an outcome, so the history is not needed
			start := len(pending)
			for _, port := range m.Pending {
				pending = append(pending, apitypes.PortOutcome{Port: port, RenamedTo: x.currentName(port)})
			}
			m.Ports = slices.Clip(pending[start:])
			slices.SortFunc(m.Ports, func(a, b apitypes.PortOutcome) int { return cmp.Compare(a.Port, b.Port) })
		}
	}
	records := make([]tracking.Record, len(begun))
	for i := range begun {
		records[i].Message = begun[i].ID
	}
	x.v.completePartial(ctx, records)
	x.addProof(ctx, records, x.find(records))
	x.addOutcomes(ctx, begun, records)
	for n, i := range indexes {
		messages[i] = begun[n]
	}
}

// endInLedger returns the end that a message's fate implies, or nil.
func (x *items) endInLedger(m *api.Message) (end *tracking.Decision) {
	if m.Record == "" || !hasEnded(m) {
		return nil
	}
	x.v.cfg.Deployed.View(func(s *pb.State) {
		f := s.GetLocations()[m.Record].GetFates()[m.Key]
		if f.GetMessageId() == m.ID {
			end = outcome.OfFate(f)
		}
	})
	return end
}

func (x *items) port(name string) (port config.SendPort, deployed bool) {
	if x.deployment != nil {
		port, deployed = x.deployment.SendPorts[name]
	}
	return port, deployed
}

// member is a message at a port that has added it, or its parts, to batches.
type member struct {
	*apitypes.PortOutcome
	batches []string
	since   time.Time // no later than that
}

// followBatches gives each port that has added its message to batches the outcome of those.
func (x *items) followBatches(ctx context.Context, messages []api.Message, known []*outcome.Message, records []tracking.Record) {
	members := map[string][]member{} // by the current name of the location that picks up their batches
	renames := x.v.renames()
	for i := range messages {
		for j := range messages[i].Ports {
			p := &messages[i].Ports[j]
			if p.Outcome != apitypes.OutcomeDelivered && p.Outcome != apitypes.OutcomePartlyDelivered {
				continue
			}
			if batches := known[i].Batches(p.Port); len(batches) > 0 {
				location := renames.Follow(p.Port+batchconfig.LocationSuffix, joinedAt(p, &records[i]))
				members[location] = append(members[location], member{p, batches, records[i].First})
			} else if port, _ := x.port(p.Port); port.Batch.Store != "" && len(p.Receipts) == 0 {
				outcome.LoseBatch(p)
			}
		}
	}
	for location, all := range members {
		carriers := x.carriersOf(ctx, location, all)
		for _, m := range all {
			outcome.FollowBatches(m.PortOutcome, m.batches, carriers)
		}
	}
}

// joinedAt returns when a port added a message to a batch. A split item has no receipt of its own.
func joinedAt(p *apitypes.PortOutcome, r *tracking.Record) time.Time {
	if len(p.Receipts) == 0 {
		return r.Last
	}
	return p.Receipts[len(p.Receipts)-1].At
}

// carriersOf returns the messages of a location that deliver the members' batches, by batch ID.
func (x *items) carriersOf(ctx context.Context, location string, members []member) map[string]outcome.Carrier {
	const clockSkew = time.Minute
	batches := map[string]bool{}
	since := time.Now()
	for _, m := range members {
		for _, batch := range m.batches {
			batches[batch] = true
		}
		if m.since.Before(since) {
			since = m.since
		}
	}
	page, err := x.v.wholeHistories(ctx, &peerpb.HistoryRequest{
		Location: location, Keys: slices.Collect(maps.Keys(batches)),
		SinceNs: since.Add(-clockSkew).UnixNano(), Limit: tracking.MaxLimit,
	})
	if err != nil {
		x.v.cfg.Log.Debug("cannot search for the deliveries of batches", "location", location, "error", err)
	}
	records := slices.DeleteFunc(page.Records, func(r tracking.Record) bool { return !batches[r.Key] })
	records = x.addCarriers(ctx, records, slices.Collect(maps.Keys(batches)), since.Add(-clockSkew))
	carriers := map[string]outcome.Carrier{}
	for _, m := range slices.Backward(x.messagesOf(ctx, &api.MessageFilter{}, records)) {
		if carriers[m.Key].Outcome != apitypes.OutcomeDelivered { // a batch can be picked up more than once
			carriers[m.Key] = outcome.Carrier{Message: m.ID, Outcome: m.Outcome}
		}
	}
	return carriers
}
