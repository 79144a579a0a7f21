package outcome

import (
	"encoding/hex"
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
)

// The journal has a row for each receipt, and for each decision that a port will not get a message.
// Rows never change, so the latest row of a port is its outcome. about describes a row's message.

// ReceiptRow returns the row of a receipt, which has its time.
func ReceiptRow(about *journalpb.Delivery, port string, r *apitypes.DeliveryReceipt, confirms bool) *journalpb.Record {
	row := about.CloneVT()
	row.Port = port
	row.Outcome = delivered
	row.JoinedBatch = batchconfig.Joined(r.Name)
	row.Receipt = &journalpb.Receipt{
		Deployment: r.Deployment, Address: r.Address, Name: r.Name, Answer: r.Answer,
		Evidence: r.Evidence, Repeat: r.Repeat, Confirms: confirms,
	}
	for _, part := range r.Parts {
		row.Receipt.Parts = append(row.Receipt.Parts, storedChecksum(part))
	}
	if r.Response != nil {
		row.Receipt.Response = storedChecksum(*r.Response)
	}
	return recordOf(row, r.At)
}

func storedChecksum(c apitypes.Checksum) *journalpb.Checksum {
	sum, _ := hex.DecodeString(c.SHA256) // the runtime has encoded it
	return &journalpb.Checksum{Size: c.Size, Sha256: sum}
}

func recordOf(row *journalpb.Delivery, at time.Time) *journalpb.Record {
	return &journalpb.Record{AtNs: at.UnixNano(), Kind: &journalpb.Record_Delivery{Delivery: row}}
}

// DecisionRows returns the rows of a decision. A message that ends without ever having had a port gets
// one without a port, and so does a split message, whose parts have their own.
func DecisionRows(about *journalpb.Delivery, d *tracking.Decision, at time.Time) (rows []*journalpb.Record) {
	add := func(port, outcome string) *journalpb.Delivery {
		row := about.CloneVT()
		row.Port = port
		row.Outcome = outcome
		row.End = d.End
		rows = append(rows, recordOf(row, at))
		return row
	}
	switch {
	case d.Parts > 0 && d.Left > 0:
		add("", d.End).Parts = int64(d.Parts)
	case d.Parts > 0:
	case d.End != "" && len(d.Ports)+len(d.Finished) == 0:
		add("", d.End)
	default:
		for _, port := range slices.Sorted(maps.Keys(d.Ports)) {
			if d.Ports[port] != delivered { // that port has a receipt
				add(port, d.Ports[port])
			}
		}
	}
	return rows
}

// EndRows returns the rows of a message that ends with a fate, and of its unfinished parts and results.
func EndRows(about *journalpb.Delivery, f *pb.Fate, d *tracking.Decision, at time.Time) []*journalpb.Record {
	rows := DecisionRows(about, d, at)
	if !d.Incomplete {
		return rows
	}
	eachNested(f, about.GetMessage(), d.End, func(n nested) {
		if n.end.End != delivered {
			rows = append(rows, DecisionRows(n.about(about), n.end, at)...)
		}
	})
	return rows
}

// about describes a part or a result from the description of its item.
func (n nested) about(item *journalpb.Delivery) *journalpb.Delivery {
	return &journalpb.Delivery{
		Message: n.id, Location: item.GetLocation(), Name: item.GetName(), Node: item.GetNode(),
		ReceivedMs: item.GetReceivedMs(), PartOf: n.partOf, Parts: int64(n.parts), By: item.GetBy(),
	}
}

// CommandRows returns the rows of an operator's decision about an item.
func CommandRows(item ledger.DecidedItem, at time.Time) []*journalpb.Record {
	about := About(item.Location, item.Key, item.Was)
	about.By = item.By
	end := OfFate(item.Now)
	if end == nil || end.End == delivered {
		return append(redirectRows(about, item.Was, item.Now, at), nestedRedirectRows(about, item, at)...)
	}
	// A discard clears the pending ports. A pending port without recorded progress may have the message.
	for _, port := range item.Was.GetPending() {
		if item.Was.ProgressAt(port) == nil {
			setPort(end, port, unknown)
		}
	}
	return EndRows(about, item.Now, end, at)
}

// redirectRows returns a row for each port whose place an operator has given to another.
func redirectRows(about *journalpb.Delivery, was, now *pb.Fate, at time.Time) []*journalpb.Record {
	earlier := Redirected(was)
	left := slices.DeleteFunc(Redirected(now), func(port string) bool { return slices.Contains(earlier, port) })
	about.OtherPorts = now.GetDelivered()
	if pending := now.GetPending(); len(pending) > 0 {
		about.RedirectedTo = pending[0]
		return DecisionRows(about, Leaving(now, left, replaced), at)
	}
	// The other port already had the message, so the new fate has no progress anymore.
	return DecisionRows(about, Leaving(was, left, replaced), at)
}

// nestedRedirectRows is redirectRows for the unfinished parts and results of an item.
func nestedRedirectRows(about *journalpb.Delivery, item ledger.DecidedItem, at time.Time) (rows []*journalpb.Record) {
	if item.BasicJournal {
		return nil
	}
	was := map[string]*pb.Fate{}
	eachNested(item.Was, about.GetMessage(), delivered, func(n nested) { was[n.id] = n.fate })
	eachNested(item.Now, about.GetMessage(), delivered, func(n nested) {
		rows = append(rows, redirectRows(n.about(about), was[n.id], n.fate, at)...)
	})
	return rows
}

// About describes a message from its fate alone.
func About(location, key string, f *pb.Fate) *journalpb.Delivery {
	return &journalpb.Delivery{
		Message: f.GetMessageId(), Location: location, Name: f.GetName(), ReceivedMs: f.GetIntendedAtMs(),
		Replaces: f.GetCorrection().GetReplaces(), CarriedBatch: batchconfig.Carried(location, key),
	}
}
