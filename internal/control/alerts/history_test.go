package alerts

import (
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestShortHistoryIsOneNoteWithARemedy(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Date(2027, 3, 31, 12, 0, 0, 0, time.UTC)
	for reach, want := range map[time.Duration]string{
		20 * day:  "to keep 90 days at the current rate: fairlead cluster set history.max_bytes=2GiB",
		time.Hour: "set track: none",
	} {
		s := &api.Status{Cluster: api.ClusterStatus{Quorum: true}}
		s.Attention = With(s, Facts{Zone: time.UTC, ShortHistories: []ShortHistory{
			{Node: "a", Since: now.Add(-30 * day), Reach: 30 * day, MaxAge: 90 * day, MaxBytes: 256 << 20},
			{Node: "b", Since: now.Add(-reach), Reach: reach, MaxAge: 90 * day, MaxBytes: 256 << 20},
		}})
		if len(s.Attention) != 1 || len(Actionable(s.Attention))+len(ToRecord(s, nil, nil)) > 0 {
			t.Fatalf("got %+v, want one alert that is neither counted nor recorded", s.Attention)
		}
		for _, part := range []string{now.Add(-reach).Format(time.DateTime), "node b", "256MiB", want} {
			if text := s.Attention[0].Text; !strings.Contains(text, part) {
				t.Errorf("%q lacks %q", text, part)
			}
		}
	}
}
