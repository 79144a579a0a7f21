package exchange

import (
	"strings"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// The ledger of every test in this package stores scrambled reasons, so a decision that depends on
// their wording fails those tests.

const fullwidthOffset = 'ａ' - 'a'

// unlisted stays readable, because it is removed from the text when its item returns.
const unlisted = "; it is not listed at its source any more"

func scrambleReasons(c *pb.Command) *pb.Command {
	for _, change := range c.GetFates().GetChanges() {
		if s := change.GetSuspend(); s.GetCode() != nil {
			text := strings.TrimSuffix(s.Reason, unlisted)
			s.Reason = shiftLetters(text, 'a', fullwidthOffset) + s.Reason[len(text):]
		}
	}
	return c
}

func unscramble(text string) string { return shiftLetters(text, 'ａ', -fullwidthOffset) }

func shiftLetters(text string, first, by rune) string {
	return strings.Map(func(r rune) rune {
		if r >= first && r <= first+'z'-'a' {
			return r + by
		}
		return r
	}, text)
}
