package groups

import pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"

// checkpoint returns a record's checkpoint in the replica, or nil.
func (g *group) checkpoint(record string) (data []byte) {
	g.cfg.Ledger.View(func(s *pb.State) { data = s.GetRecords()[record].GetCheckpoint().GetData() })
	return data
}
