package groups

// Burden is the former name of OverloadReason.
//
// Deprecated: Use [Groups.OverloadReason].
func (gs *Groups) Burden() string { return gs.OverloadReason() }
