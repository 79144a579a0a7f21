package admission

import (
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/expiry"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// noteUse records that a client has presented the token, whether or not it has expired.
func (a *Admission) noteUse(t *api.Token, now time.Time) {
	if t.Expires != nil && t.Role != ledger.RoleNode {
		a.usedUntil.Store(t.Name, expiry.Period{Start: t.Made, End: *t.Expires}.InUseUntil(now))
	}
}

// UsedTokens returns the names of the tokens with an expiry that clients of this process still use.
func (a *Admission) UsedTokens(now time.Time) (names []string) {
	for name, until := range a.usedUntil.Range {
		if now.Before(until.(time.Time)) {
			names = append(names, name.(string))
		} else {
			a.usedUntil.CompareAndDelete(name, until)
		}
	}
	return names
}
