package view

import (
	"maps"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/expiry"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// expiringTokens returns the tokens that are in use, and expire soon or have expired.
func expiringTokens(tokens map[string]*pb.Token, reports map[string]Report, now time.Time) (list []apitypes.ExpiringToken) {
	used := map[string]bool{}
	for _, r := range reports {
		for _, name := range r.UsedTokens {
			used[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(tokens)) {
		t := tokens[name]
		if t.GetExpiresAtMs() == 0 {
			continue
		}
		valid := expiry.Period{Start: time.UnixMilli(t.GetMadeAtMs()), End: time.UnixMilli(t.GetExpiresAtMs()).UTC()}
		// Queue servers do not report their clients, so a queue token counts as presented until it expires.
		usedByQueues := len(t.GetQueues()) > 0 && now.Before(valid.InUseUntil(valid.End))
		if valid.Due(now) && (used[name] || usedByQueues) {
			list = append(list, apitypes.ExpiringToken{Name: name, Expires: valid.End})
		}
	}
	return list
}
