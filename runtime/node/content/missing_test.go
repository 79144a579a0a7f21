package content

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
)

func TestContentHasExpiredOnlyIfItsAgeAndPeriodAreKnown(t *testing.T) {
	stored := time.Now().Add(-2 * time.Hour)
	for period, want := range map[time.Duration]bool{0: false, time.Hour: true, 3 * time.Hour: false} {
		copies := alerts.StoredCopies{MaxAge: period}
		if got := hasExpired(&stored, copies); got != want || hasExpired(nil, copies) {
			t.Errorf("period %v: got %t, want %t", period, got, want)
		}
	}
}
