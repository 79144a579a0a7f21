package outcome

import (
	"cmp"
	"encoding/hex"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// A crash, a lost disk or expiry can remove steps from a message's history, but not its rows from the
// journal. Proof turns rows into the missing steps, so that [Of] needs no other source.

const fromJournal = "according to the journal"

// NeedsProof reports whether the journal may know more than a message's steps.
func NeedsProof(steps []tracking.Entry) bool {
	m := Of(steps, nil)
	if !m.kinds[tracking.Received] { // the steps may be those of a command, on a node with a longer history
		return true
	}
	if givenUp := m.end == discarded || m.end == replaced; givenUp && !m.kinds[tracking.Discarded] {
		return true // the operator's step was in another node's history
	}
	if m.parts > 0 { // an interrupted pass may have decided some ports of a part that a later one has counted
		return !m.coversAllParts() || tracking.PassesOf(steps).Interrupted
	}
	for _, p := range m.ports {
		if len(p.Receipts) == 0 && (p.Outcome == "" || p.Outcome == delivered) {
			return true
		}
	}
	return len(m.ports) == 0 && (m.end == "" || m.end == delivered) || len(m.ports) > 0 && !m.routed
}

// Proof collects the rows of a message and of its parts. The zero value has none.
type Proof struct {
	// own and the lists in parts have the latest row first.
	own   []*journalpb.Record
	parts map[string][]decided
	// lastPart is the latest row of any part.
	lastPart *journalpb.Record
}

// decided is what Proof needs of a row. An item can have a million parts.
type decided struct {
	port, outcome, end, batch string
	awaits                    []string
	asFailed                  bool
}

func decidedBy(d *journalpb.Delivery) decided {
	awaits := d.GetOtherPorts()
	if to := d.GetRedirectedTo(); to != "" {
		awaits = append(slices.Clip(awaits), to)
	}
	return decided{port: d.GetPort(), outcome: d.GetOutcome(), end: d.GetEnd(), batch: d.GetJoinedBatch(), awaits: awaits, asFailed: d.GetAsFailed()}
}

// endOf returns the end that a message's rows prove, or "". The latest row comes first.
func endOf(rows []decided) string {
	latest := rows[0]
	for _, port := range latest.awaits {
		if !slices.ContainsFunc(rows, func(r decided) bool { return r.port == port }) {
			return latest.end
		}
	}
	return cmp.Or(latest.end, delivered)
}

// Add adds one of the message's own rows. They must be added from the latest to the earliest.
func (p *Proof) Add(r *journalpb.Record) { p.own = append(p.own, r) }

// AddPart is Add for a row of one of the message's parts.
func (p *Proof) AddPart(r *journalpb.Record) {
	if p.parts == nil {
		p.parts = map[string][]decided{}
		p.lastPart = r
	}
	d := r.GetDelivery()
	p.parts[d.GetMessage()] = append(p.parts[d.GetMessage()], decidedBy(d))
}

// Complete adds the steps that the rows prove and the record lacks.
func (p *Proof) Complete(r *tracking.Record) {
	latest := p.lastPart
	if len(p.own) > 0 {
		latest = p.own[0]
	}
	if latest == nil {
		return
	}
	about := latest.GetDelivery()
	s := &stepList{record: r, location: about.GetLocation()}
	if !s.has(func(e *tracking.Entry) bool { return e.Kind == tracking.Received }) {
		s.addReceived(about, len(p.own) > 0)
	}
	for _, row := range slices.Backward(p.own) {
		s.addRow(row)
	}
	if parts := int(about.GetParts()); len(p.own) == 0 || about.GetPort() == "" && about.GetPartOf() == "" && parts > 0 {
		p.addSplit(s, latest, parts)
	} else {
		p.addEnd(s)
	}
	location, key := cmp.Or(r.Location, s.location), cmp.Or(r.Key, about.GetCarriedBatch())
	*r = tracking.Merge([]tracking.Record{*r, {Message: r.Message, Steps: s.added}})[0]
	r.Location, r.Key = location, key
	r.Name = cmp.Or(r.Name, about.GetName())
}

// Outcome returns the outcome of a message that has ended with the rows.
func (p *Proof) Outcome() string {
	var r tracking.Record
	p.Complete(&r)
	m := Of(r.Steps, nil)
	return m.Summary(m.Ports(true))
}

// addEnd adds the message's end, or else the ports that it was still going to.
func (p *Proof) addEnd(s *stepList) {
	var rows []decided
	for _, row := range p.own {
		rows = append(rows, decidedBy(row.GetDelivery()))
	}
	end := endOf(rows)
	known := Of(s.record.Steps, nil)
	if end == "" && !known.routed {
		for _, port := range rows[0].awaits {
			s.add(p.own[0], tracking.Entry{Kind: tracking.Routed, Port: port})
		}
	}
	if endRanks[end] > endRanks[known.end] || end == unknown && known.end == "" {
		s.add(p.own[0], tracking.Entry{Kind: tracking.Finished, Text: fromJournal, Facts: tracking.Facts{Decision: &tracking.Decision{End: end}}})
	}
}

// addSplit counts the parts again, in place of the history's counts.
func (p *Proof) addSplit(s *stepList, latest *journalpb.Record, parts int) {
	d := &tracking.Decision{Parts: parts, Batches: map[string][]string{}}
	for _, rows := range p.parts {
		tallyPart(d, rows)
	}
	for port, batches := range d.Batches {
		d.Batches[port] = slices.Compact(slices.Sorted(slices.Values(batches)))
	}
	if Of(s.record.Steps, nil).counted > d.Counted { // some parts were delivered without rows
		return
	}
	s.record.Steps = slices.Clone(s.record.Steps)
	for i, step := range s.record.Steps {
		if step.Decision != nil && step.Decision.Counted > 0 {
			s.record.Steps[i].Decision = &tracking.Decision{Parts: parts}
		}
	}
	switch {
	case len(p.own) > 0:
		d.End = latest.GetDelivery().GetEnd()
		d.Left = parts - d.Counted
		d.Incomplete = true
	case d.Counted == parts:
		d.End = delivered
	}
	s.add(latest, tracking.Entry{Kind: tracking.Finished, Text: fromJournal, Facts: tracking.Facts{Decision: d}})
}

func tallyPart(d *tracking.Decision, rows []decided) {
	if end := endOf(rows); end == delivered || end == filtered {
		d.Counted++
	}
	outcomes := map[string]string{}
	for _, r := range rows {
		switch {
		case r.asFailed:
			d.Incomplete = true
		case r.port != "" && (outcomes[r.port] == "" || r.outcome == delivered):
			outcomes[r.port] = r.outcome
		}
		if known := d.Batches[r.port]; r.batch != "" && !slices.Contains(known, r.batch) {
			d.Batches[r.port] = append(known, r.batch)
		}
	}
	for port, outcome := range outcomes {
		setPort(d, port, Combine(d.Ports[port], outcome))
	}
}

// stepList collects the steps that a record lacks.
type stepList struct {
	record   *tracking.Record
	location string
	added    []tracking.Entry
}

func (s *stepList) has(matches func(*tracking.Entry) bool) bool {
	return slices.ContainsFunc(s.record.Steps, func(e tracking.Entry) bool { return matches(&e) })
}

// add adds a step with the time and the node of a row.
func (s *stepList) add(row *journalpb.Record, e tracking.Entry) {
	e.At = time.Unix(0, row.GetAtNs()).UTC()
	e.Message = s.record.Message
	e.Location = s.location
	e.Node = row.GetDelivery().GetNode()
	s.added = append(s.added, e)
}

// addReceived adds the first step. Only a message's own row has its checksum.
func (s *stepList) addReceived(about *journalpb.Delivery, own bool) {
	e := tracking.Entry{Kind: tracking.Received, Text: fromJournal}
	if sum := about.GetReceived(); own && sum != nil {
		e.Size = sum.GetSize()
		e.Parts = []apitypes.Checksum{checksumOf(sum)}
	}
	s.add(recordOf(about, time.UnixMilli(about.GetReceivedMs())), e)
}

func (s *stepList) addRow(row *journalpb.Record) {
	d := row.GetDelivery()
	port := d.GetPort()
	s.addCommand(row)
	if result := d.GetResult(); result != "" && !s.has(func(e *tracking.Entry) bool { return e.Kind == tracking.Responded && e.Port == port }) {
		decision := &tracking.Decision{Result: result}
		s.add(row, tracking.Entry{Kind: tracking.Responded, Port: port, Text: "the response is message " + result, Facts: tracking.Facts{Decision: decision}})
	}
	switch {
	case d.GetReceipt() != nil:
		s.addReceipt(row)
	case port == "" && d.GetOutcome() == delivered:
		if !s.has(func(e *tracking.Entry) bool { return e.Kind == tracking.Replied }) {
			s.add(row, tracking.Entry{Kind: tracking.Replied, Text: fromJournal})
		}
	case port == "": // see addEnd
	case !s.has(func(e *tracking.Entry) bool { return e.Decision != nil && e.Decision.Ports[port] == d.GetOutcome() }):
		decision := &tracking.Decision{Ports: map[string]string{port: d.GetOutcome()}}
		text := cmp.Or(detailOf(d), d.GetOutcome()+" "+fromJournal)
		s.add(row, tracking.Entry{Kind: tracking.Dropped, Port: port, Text: text, Facts: tracking.Facts{Decision: decision}})
	}
}

// addCommand adds the step that names the operator. It decides nothing, because the row's own step does.
func (s *stepList) addCommand(row *journalpb.Record) {
	d := row.GetDelivery()
	e := tracking.Entry{Kind: tracking.Discarded, Text: "by " + d.GetBy(), Facts: tracking.Facts{Decision: &tracking.Decision{}}}
	if d.GetEnd() == "" {
		e.Kind, e.Port = tracking.Resumed, d.GetRedirectedTo()
	}
	isSame := func(other tracking.Entry) bool { return other.Kind == e.Kind && other.Port == e.Port }
	if d.GetBy() != "" && !slices.ContainsFunc(slices.Concat(s.record.Steps, s.added), isSame) {
		s.add(row, e)
	}
}

func (s *stepList) addReceipt(row *journalpb.Record) {
	d := row.GetDelivery()
	isSame := func(e *tracking.Entry) bool {
		return e.Kind == tracking.Sent && e.Port == d.GetPort() && e.At.UnixNano() == row.GetAtNs()
	}
	if s.has(isSame) {
		return
	}
	e := tracking.Entry{Kind: tracking.Sent, Port: d.GetPort(), Facts: tracking.Facts{Receipt: receiptOf(row), Confirms: d.GetReceipt().GetConfirms()}}
	if e.Receipt.Name != "" {
		e.Text = tracking.WrittenPrefix + e.Receipt.Name
	}
	if d.GetAsFailed() {
		e.Decision = &tracking.Decision{FailedTo: []string{d.GetPort()}}
	}
	s.add(row, e)
}

// MessageOf returns what a row says about its message.
func MessageOf(d *journalpb.Delivery) *apitypes.Message {
	m := &apitypes.Message{
		ID: d.GetMessage(), Location: d.GetLocation(), Name: d.GetName(), Batch: d.GetCarriedBatch(),
		Received: new(time.UnixMilli(d.GetReceivedMs()).UTC()), ResendOf: d.GetResendOf(), Replaces: d.GetReplaces(),
	}
	if sum := d.GetReceived(); sum != nil {
		m.Size = sum.GetSize()
		m.Parts = []apitypes.Checksum{checksumOf(sum)}
	}
	return m
}

// DeliveryOf returns a row as an export shows it.
func DeliveryOf(row *journalpb.Record) *apitypes.Delivery {
	d := row.GetDelivery()
	out := &apitypes.Delivery{
		At: time.Unix(0, row.GetAtNs()).UTC(), Message: MessageOf(d), By: d.GetBy(),
		Port: apitypes.PortOutcome{Port: d.GetPort(), Outcome: d.GetOutcome(), Detail: detailOf(d)},
	}
	if d.GetReceipt() != nil {
		out.Port.Receipts = []apitypes.DeliveryReceipt{*receiptOf(row)}
		out.Receipt = &out.Port.Receipts[0]
	}
	return out
}

func detailOf(d *journalpb.Delivery) string {
	switch {
	case d.GetAsFailed():
		return "as a failed message"
	case d.GetRedirectedTo() != "":
		return "the message went to port " + d.GetRedirectedTo() + " instead"
	}
	return ""
}

func receiptOf(row *journalpb.Record) *apitypes.DeliveryReceipt {
	stored := row.GetDelivery().GetReceipt()
	r := &apitypes.DeliveryReceipt{
		At: time.Unix(0, row.GetAtNs()).UTC(), Node: row.GetDelivery().GetNode(), Deployment: stored.GetDeployment(),
		Address: stored.GetAddress(), Name: stored.GetName(), Answer: stored.GetAnswer(), Evidence: stored.GetEvidence(), Repeat: stored.GetRepeat(),
	}
	if row.GetDelivery().GetJoinedBatch() != "" {
		r.Evidence = apitypes.EvidenceBatched
	}
	for _, part := range stored.GetParts() {
		r.Parts = append(r.Parts, checksumOf(part))
	}
	if response := stored.GetResponse(); response != nil {
		r.Response = new(checksumOf(response))
	}
	return r
}

func checksumOf(c *journalpb.Checksum) apitypes.Checksum {
	return apitypes.Checksum{Size: c.GetSize(), SHA256: hex.EncodeToString(c.GetSha256())}
}

// OnlyConfirms reports whether a receipt adds no copy to an earlier one at the same port.
func OnlyConfirms(row, earlier *journalpb.Delivery) bool {
	if !row.GetReceipt().GetConfirms() || earlier.GetReceipt() == nil || earlier.GetPort() != row.GetPort() {
		return false
	}
	body := func(d *journalpb.Delivery) []byte {
		if parts := d.GetReceipt().GetParts(); len(parts) > 0 {
			return parts[0].GetSha256()
		}
		return nil
	}
	return len(body(row)) == 0 || slices.Equal(body(row), body(earlier))
}
