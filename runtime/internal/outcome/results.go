package outcome

import "slices"

// resultRanks orders what results imply for their caller. A later entry says more, and replaces an earlier one.
var resultRanks = []string{delivered, unknown, partly, ""}

// WithResult returns a message's outcome, given that of the result of one of its calls. A delivered message keeps
// that outcome only if the result has it too. A result that a step has dropped was not meant for any port.
func WithResult(caller, result string, recorded bool) string {
	switch {
	case !recorded:
		result = unknown
	case result == filtered:
		return caller
	case !slices.Contains(resultRanks, result):
		result = partly
	}
	if slices.Index(resultRanks, result) > slices.Index(resultRanks, caller) {
		return result
	}
	return caller
}
