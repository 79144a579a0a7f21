package filetest

import (
	"fmt"
	"strings"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Findings formats an examination with one finding per line.
func Findings(x *adapterpb.Examination) string {
	var all strings.Builder
	for _, s := range x.GetSteps() {
		fmt.Fprintf(&all, "%s: %s%s\n", s.GetName(), s.GetDetail(), s.GetProblem())
	}
	for _, w := range x.GetWarnings() {
		fmt.Fprintf(&all, "warning: %s\n", w)
	}
	for _, i := range x.GetItems() {
		fmt.Fprintf(&all, "take %s %d\n", i.GetName(), i.GetSize())
	}
	for _, r := range x.GetRejected() {
		fmt.Fprintf(&all, "leave %d %q: %s\n", r.GetCount(), r.GetNames(), r.GetReason())
	}
	return all.String()
}
