package kept

// ErrAway is the former name of [ErrUnavailable].
//
// Deprecated: Use [ErrUnavailable].
var ErrAway = ErrUnavailable
