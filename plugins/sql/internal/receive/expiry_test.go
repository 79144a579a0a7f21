package receive

import (
	"testing"
	"time"
)

func TestUnconfirmedRunIsForgottenAfterADay(t *testing.T) {
	for age, want := range map[time.Duration]int{23 * time.Hour: 1, 25 * time.Hour: 0} {
		l := &runLog{loaded: true, Runs: []run{{Name: "first", At: time.Now().Add(-age)}}}
		if err := l.begin(t.Context(), nil); err != nil || len(l.Runs) != want {
			t.Errorf("after %v: got %d runs, %v; want %d", age, len(l.Runs), err, want)
		}
	}
}

func TestUnconfirmedCommitAlertLastsADay(t *testing.T) {
	for age, want := range map[time.Duration]bool{23 * time.Hour: true, 25 * time.Hour: false} {
		var alert string
		l := &editLog{loaded: true, warnings: newWarnings(func(_, text string) { alert = text })}
		l.Unconfirmed = rowReport{Rows: []string{"7"}, At: time.Now().Add(-age)}
		if err := l.listed(t.Context(), nil, true, false); err != nil || (alert != "") != want {
			t.Errorf("after %v: got %q, %v; want an alert: %v", age, alert, err, want)
		}
	}
}
