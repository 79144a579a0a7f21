package jsonvalue

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/spelling"
)

// maxShownLevels keeps the path of a deeply nested field readable.
const maxShownLevels = 20

// pathError is an error at a field, such as lines[2].qty.
type pathError struct {
	// levels starts with the innermost, because it grows as the error is returned.
	levels []string
	err    error
}

func (e *pathError) Error() string {
	levels := slices.Clone(e.levels)
	slices.Reverse(levels)
	if len(levels) > maxShownLevels {
		levels = slices.Replace(levels, maxShownLevels/2, len(levels)-maxShownLevels/2, "..")
	}
	return fmt.Sprintf("field %s: %v", strings.TrimPrefix(strings.Join(levels, ""), "."), e.err)
}

func (e *pathError) Unwrap() error { return e.err }

// InField adds the name of a field to the start of an error's path. Like InElement and InEntry, it
// returns nil for nil.
func InField(name string, err error) error { return within(".%.100s", name, err) }

// InElement adds an index in an array.
func InElement(index int, err error) error { return within("[%d]", index, err) }

// InEntry adds a key of a map, or the branch of a union.
func InEntry(key string, err error) error { return within("[%.100q]", key, err) }

func within[T any](format string, level T, err error) error {
	if err == nil {
		return nil
	}
	e, ok := errors.AsType[*pathError](err)
	if !ok {
		e = &pathError{err: err}
	}
	e.levels = append(e.levels, fmt.Sprintf(format, level))
	return e
}

// UnknownField returns the error for a member that is not among the fields of a type.
func UnknownField(name, typeName string, fields []string) error {
	remedy := "remove it, or use a version of the schema that has it"
	best := 1 + max(1, len(name)/3)
	for _, field := range fields {
		if len(name) > 100 { // not a typo, and slow to compare
			break
		}
		if d := spelling.Distance(strings.ToLower(name), strings.ToLower(field)); d < best {
			best = d
			remedy = "did you mean " + field + "?"
		}
	}
	return InField(name, fmt.Errorf("%s has no such field; %s", typeName, remedy))
}
