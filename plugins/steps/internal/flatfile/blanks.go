package flatfile

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// BlanksProperty counts the fields that were blank in the file that a message was read
// from, as in "amount=2,due=1". In JSON and XML they look like missing values, but they
// may be written as they were.
const BlanksProperty = "flat.blank_fields"

// anyField replaces a list of fields that is too long for a property.
const anyField = "*"

// Blanks counts blank values by field name. Reading a file adds them and writing one takes them, so
// a message cannot gain blanks on the way.
type Blanks map[string]int

// BlanksOf returns the counts in a message's [BlanksProperty].
func BlanksOf(in *sdk.StepInput) Blanks {
	b := Blanks{}
	for entry := range strings.SplitSeq(in.Context[BlanksProperty], ",") {
		if i := strings.LastIndexByte(entry, '='); i >= 0 {
			b[entry[:i]], _ = strconv.Atoi(entry[i+1:]) // an invalid count allows no blank
		}
	}
	return b
}

// Add counts one blank value, unless b is nil.
func (b Blanks) Add(name string) {
	if b != nil {
		b[name]++
	}
}

// Take uses up one blank value of a field. It returns false if none is left.
func (b Blanks) Take(name string) bool {
	for _, key := range []string{name, anyField} {
		if b[key] > 0 {
			b[key]--
			return true
		}
	}
	return false
}

// ClearBlanks keeps a message's counts from its parts, each of which could otherwise use all of them.
func ClearBlanks(in *sdk.StepInput, out *sdk.StepOutput) { Blanks{}.Save(in, out) }

// Save sets a message's [BlanksProperty], unless it is unchanged.
func (b Blanks) Save(in *sdk.StepInput, out *sdk.StepOutput) {
	var entries []string
	total := 0
	for _, name := range slices.Sorted(maps.Keys(b)) {
		entries = append(entries, fmt.Sprintf("%s=%d", name, b[name]))
		total += b[name]
	}
	list := strings.Join(entries, ",")
	if len(list) > sdk.MaxStepPropertyBytes {
		list = fmt.Sprintf("%s=%d", anyField, total)
	}
	if list != in.Context[BlanksProperty] {
		out.Set(BlanksProperty, list)
	}
}
