package jsonvalue

import "fmt"

// The limits of one record.
const (
	// MaxBytes applies to its binary form and to its JSON.
	MaxBytes = 64 << 20
	// MaxValues counts every field, element and entry.
	MaxValues = 1_000_000
	// MaxDepth is the nesting of its JSON. It is below the limit of the other steps.
	MaxDepth = 200
)

// Errors for a record that exceeds a limit.
var (
	ErrTooMany = fmt.Errorf("the record exceeds the limit of %d values", MaxValues)
	ErrTooDeep = fmt.Errorf("the record is nested deeper than the limit of %d levels", MaxDepth)
)

// MaxOutput returns the maximum size of what a record of the given size converts to. Some values take no
// space in binary form, so a few bytes could otherwise expand to MaxBytes.
func MaxOutput(size int) int { return int(min(1<<20+256*int64(size), MaxBytes)) }

// TooLarge returns the error for output that exceeds a result of [MaxOutput].
func TooLarge(limit int) error {
	return fmt.Errorf("the record expands to more than the limit of %d bytes", limit)
}

// Counter counts the values of one record.
type Counter struct{ values int }

// Add counts n values at a depth, and returns an error if that exceeds a limit.
func (c *Counter) Add(n, depth int) error {
	c.values += n
	switch {
	case c.values > MaxValues:
		return ErrTooMany
	case depth > MaxDepth:
		return ErrTooDeep
	}
	return nil
}
