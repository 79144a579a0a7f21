package timetext

import (
	"testing"
	"time"
)

func TestSpellingsOfOneTime(t *testing.T) {
	want := time.Date(2026, 3, 1, 12, 30, 0, 0, time.UTC)
	for _, clock := range []string{
		"T12:30:00Z", "t12:30z", " 12:30:00 UTC", "T12:30:00.000000+0000", "T13:30:00+01", "T13:30:00 01:00", " 13:30:00 +0100",
		"T07:00:00-05:30", "T13:30+01:00[Europe/Berlin]", "T14:30", " 14:30:00",
	} {
		if got, _ := ParseIn("2026-03-01"+clock, time.FixedZone("", 2*3600)); !got.Equal(want) {
			t.Errorf("%s: got %v, want %v", clock, got, want)
		}
	}
	for _, text := range []string{"2026-03-01", "2026-03-01T12:30:00", "2026-03-01 12:30 CST", "2026-02-30T12:30Z", "2026-03-01T12:30+99"} {
		if got, ok := ParseZoned(text); ok {
			t.Errorf("%s: got %v, want a refusal", text, got)
		}
	}
}
