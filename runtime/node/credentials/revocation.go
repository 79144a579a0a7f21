package credentials

import "time"

// revocation is what this node's replica knows about the removal of a node.
type revocation struct {
	node string
	// untilMs is the time of the last removal, or 0.
	untilMs int64
	// removed means that the node has not joined again since.
	removed bool
}

// covers reports whether a certificate of the node is revoked. leader is "" if none is known.
func (r revocation) covers(issued time.Time, leader string) bool {
	if r.untilMs == 0 {
		return false
	}
	if issued.UnixMilli() <= r.untilMs {
		return true
	}
	// A member that does not know of its removal still renews its own certificate. But the node may also
	// have joined again and become the leader, and only the leader can tell an outdated replica that.
	mayLead := leader == "" || leader == r.node
	return r.removed && !mayLead
}
