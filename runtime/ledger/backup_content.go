package ledger

import pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"

// moveContent records that the restored node has the content that was on other nodes' disks.
func (m *Machine) moveContent(node string, restored func(record, key string) bool) {
	if restored == nil {
		return
	}
	for record, l := range m.s.Locations {
		for key, f := range l.GetFates() {
			if !restored(record, key) {
				continue
			}
			next := clone(f)
			moveFateContent(next, node)
			if next.State == pb.Fate_SUSPENDED {
				next.PackDetails()
			}
			m.setFate(record, key, next)
		}
	}
}

func moveFateContent(f *pb.Fate, node string) {
	if f == nil {
		return
	}
	move := func(on *string) {
		if *on != "" {
			*on = node
		}
	}
	move(&f.KeptOn)
	changeDetails(f, func(d *pb.FateDetails) {
		move(&d.ResponseOn)
		for _, p := range d.GetProgress() {
			if p.Result != nil {
				move(&p.Result.KeptOn)
				moveFateContent(p.Result.Fate, node)
			}
		}
		for _, part := range d.GetParts().GetOpen() {
			moveFateContent(part.GetFate(), node)
		}
	})
}
