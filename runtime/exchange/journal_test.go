package exchange

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// committedRows has the journal's records in the accepted commands of a world.
type committedRows struct {
	byMessage  map[string][]*journalpb.Delivery
	exemptions []*journalpb.Exemption
}

func (c *committedRows) has(message, port string) bool {
	return slices.ContainsFunc(c.byMessage[message], func(d *journalpb.Delivery) bool { return port == "" || d.GetPort() == port })
}

// checkRows runs in every test: no command finishes a port or a part unless the journal has its row by then.
// The caller holds the world's lock.
func (w *world) checkRows(c *pb.Command) {
	rows := &w.rows
	if rows.byMessage == nil {
		rows.byMessage = map[string][]*journalpb.Delivery{}
	}
	for _, raw := range c.GetJournal() {
		r := &journalpb.Record{}
		if err := proto.Unmarshal(raw, r); err != nil {
			w.t.Error(err)
		}
		if d := r.GetDelivery(); d != nil {
			rows.byMessage[d.GetMessage()] = append(rows.byMessage[d.GetMessage()], d)
		} else if x := r.GetExemption(); x != nil {
			rows.exemptions = append(rows.exemptions, x)
		}
	}
	if len(rows.exemptions) > 0 || !c.GetFates().GetJournaled() {
		return
	}
	intended := map[string]bool{} // an intent can come with the ports that a predecessor has served
	for _, change := range c.GetFates().GetChanges() {
		for _, key := range append([]string{change.GetKey()}, change.GetMore().GetKeys()...) {
			intended[key] = intended[key] || change.GetIntend() != nil
			fate := w.machine.State().GetLocations()[change.GetLocation()].GetFates()[key]
			if !intended[key] && fate != nil {
				w.checkRowsOf(change, fate)
			}
		}
	}
}

func (w *world) checkRowsOf(change *pb.FateChange, fate *pb.Fate) {
	id := fate.GetMessageId()
	for _, port := range change.GetDelivered().GetPorts() {
		if !w.rows.has(id, port) {
			w.t.Errorf("journal: %s is committed at port %s without a row", change.GetKey(), port)
		}
	}
	for _, index := range change.GetParts().GetFinished() {
		if !w.rows.has(pipeline.PartID(id, int(index)), "") {
			w.t.Errorf("journal: part %d of %s is finished without a row", index+1, change.GetKey())
		}
	}
	if result := change.GetProgress().GetResult(); change.GetProgress().GetState() == pb.Progress_ANSWERED {
		for _, port := range result.GetFate().GetDelivered() {
			if !w.rows.has(result.GetMessageId(), port) {
				w.t.Errorf("journal: a result of %s is committed at port %s without a row", change.GetKey(), port)
			}
		}
	}
}
