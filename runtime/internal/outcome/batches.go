package outcome

import (
	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// A message that a port has added to a batch is its member. The message that delivers the batch is its carrier,
// and decides the outcome of all members.

// Carrier is a message that delivers a batch. Its outcome is "" until it has ended.
type Carrier struct{ Message, Outcome string }

// FollowBatches sets a member's outcome at a port from the carriers of its batches, which are given by batch ID.
// It names the batch that decides the outcome.
func FollowBatches(p *apitypes.PortOutcome, batches []string, carriers map[string]Carrier) {
	combined, deciding := "", batches[0]
	for _, batch := range batches {
		result := carriers[batch].Outcome
		if result != delivered {
			deciding = batch
		}
		if result == "" {
			combined = ""
			break
		}
		combined = Combine(combined, result)
	}
	if combined == delivered {
		combined = p.Outcome // the port may have only some of its parts
	}
	setCarrier(p, deciding, Carrier{carriers[deciding].Message, combined})
}

func setCarrier(p *apitypes.PortOutcome, batch string, c Carrier) {
	p.Outcome = c.Outcome
	p.Batch = batch
	p.BatchMessage = c.Message
	p.Detail = "with batch " + batch
	if c.Outcome == "" {
		p.Detail = "in batch " + batch + ", which has no recorded delivery yet"
	}
}

// LoseBatch is FollowBatches for a member whose batch is not recorded.
func LoseBatch(p *apitypes.PortOutcome) {
	p.Outcome = unknown
	p.Detail = "it was added to a batch, but its history does not say to which"
}

// BatchRows finds the row that decides a batch: its first delivery, or else the last row that gives it up.
// The zero value has no rows.
type BatchRows struct {
	deciding *journalpb.Record
	proof    Proof
}

// Add adds a row of one of the batch's carriers. They must be added from the latest to the earliest.
func (b *BatchRows) Add(row *journalpb.Record) {
	d := row.GetDelivery()
	delivers := d.GetReceipt() != nil && !d.GetAsFailed()
	givesUp := d.GetReceipt() == nil && d.GetOutcome() != replaced
	if delivers || givesUp && b.deciding == nil {
		b.deciding = row
		b.proof = Proof{}
	}
	if b.deciding != nil && b.deciding.GetDelivery().GetMessage() == d.GetMessage() {
		b.proof.Add(row)
	}
}

// Deciding returns the deciding row, or nil, and its carrier.
func (b *BatchRows) Deciding() (*journalpb.Record, Carrier) {
	d := b.deciding.GetDelivery()
	c := Carrier{d.GetMessage(), d.GetOutcome()}
	if c.Outcome == delivered { // another port may have taken it
		c.Outcome = b.proof.Outcome()
	}
	return b.deciding, c
}

// JoinBatch turns the delivery in a member's row into that of its batch. It gets the time, destination and answer
// of the deciding row, and keeps its own checksum.
func JoinBatch(member *apitypes.Delivery, batch string, deciding *journalpb.Record, c Carrier) {
	carried := DeliveryOf(deciding)
	own := member.Receipt.Parts
	member.At = carried.At
	member.By = carried.By
	setCarrier(&member.Port, batch, c)
	member.Receipt = carried.Receipt
	if member.Receipt != nil {
		member.Receipt.Parts = own
	}
}

// OfRow returns what a row alone says about its port. A member's row does not decide its outcome.
func OfRow(d *journalpb.Delivery) string {
	if batch := d.GetJoinedBatch(); batch != "" {
		return (&apitypes.PortOutcome{Batch: batch}).Status()
	}
	return d.GetOutcome()
}
