package sdk

import (
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Dropped describes a part or property of a message that an adapter does not forward. The runtime
// adds it to the message's history. The first occurrence of each reason is also logged, because a
// location may keep no history.
type Dropped struct {
	// Name identifies the part or property, such as "attachment logo.png" or "header x-death".
	Name string
	// Reason explains why it was dropped. Use identical text for the same reason.
	Reason string
}

// ReportDropped tells the runtime that the destination does not get a part or property of this
// message. Call it before Send or Stage returns successfully; see [Dropped].
func (m *Message) ReportDropped(name, reason string) {
	m.dropped = append(m.dropped, Dropped{Name: name, Reason: reason})
}

// Dropped returns everything given to [Message.ReportDropped].
func (m *Message) Dropped() []Dropped { return m.dropped }

// maxLoggedDrops limits the number of distinct reasons that an endpoint logs.
const maxLoggedDrops = 100

// wireDropped converts dropped parts for the runtime, and logs reasons that are new.
func (e *endpoint) wireDropped(all []Dropped) []*adapterpb.Dropped {
	if len(all) == 0 {
		return nil
	}
	out := make([]*adapterpb.Dropped, len(all))
	for i, d := range all {
		out[i] = &adapterpb.Dropped{Name: sanitize(d.Name), Reason: sanitize(d.Reason)}
		if e.isNewDrop(out[i].Reason) {
			e.log.Info("part of a message is not forwarded; further cases with this reason are not logged",
				"part", out[i].Name, "reason", out[i].Reason)
		}
	}
	return out
}

func (e *endpoint) isNewDrop(reason string) bool {
	e.dropsMu.Lock()
	defer e.dropsMu.Unlock()
	if e.loggedDrops[reason] || len(e.loggedDrops) >= maxLoggedDrops {
		return false
	}
	e.loggedDrops[reason] = true
	return true
}
