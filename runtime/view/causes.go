package view

import (
	"cmp"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
)

// causeOf returns a suspension's Message.Cause. It ignores the text, which often has the message's name.
// entry is the name of the location, or its pattern if it is repeated.
func causeOf(why reasons.Reason, entry string) string {
	code := cmp.Or(why.Code, reasons.Other)
	switch {
	case why.Subject == "":
		return code + ":" + entry
	case code == reasons.StepFailed: // the steps of two locations can have one name
		return code + ":" + entry + ":" + why.Subject
	}
	return code + ":" + why.Subject
}
