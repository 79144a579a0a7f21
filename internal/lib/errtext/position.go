package errtext

// PositionError is an error at a position in the input, such as "line 12".
type PositionError struct {
	Position string
	Err      error
}

func (e *PositionError) Error() string { return e.Position + ": " + e.Err.Error() }
func (e *PositionError) Unwrap() error { return e.Err }
