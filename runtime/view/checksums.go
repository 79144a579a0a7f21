package view

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// addChecksumGap reports the messages that a search for a checksum cannot rule out, because they have none.
func (v *View) addChecksumGap(ctx context.Context, f api.MessageFilter, c *apitypes.Coverage) error {
	if f.SHA256 == "" {
		return nil
	}
	f.SHA256 = ""
	r := requestOf(&f)
	r.WithoutChecksum, r.Limit = true, 1
	page, err := v.histories(ctx, r)
	if err != nil {
		return err
	}
	var newest time.Time
	for i := range page.Records {
		record := &page.Records[i]
		if record.LacksChecksum() && selectsVisible(ctx, &f, record.Location) && record.First.After(newest) {
			newest = record.First
		}
	}
	if !newest.IsZero() {
		c.Gaps = append(c.Gaps, "some messages up to "+formatTime(newest)+" have no recorded checksum")
	}
	waiting := map[string]bool{}
	unlisted, err := v.items().eachStoredMatch(ctx, f, 1, func(m *api.Message) (bool, error) {
		waiting[m.Location] = true
		return true, nil
	})
	if len(waiting) > 0 {
		c.Gaps = append(c.Gaps, "stored messages have no checksum until their delivery starts, and some are waiting at "+
			strings.Join(slices.Sorted(maps.Keys(waiting)), ", "))
	}
	c.Gaps = append(c.Gaps, explainUnlisted(ctx, &f, unlisted)...)
	c.Complete = len(c.Gaps) == 0
	return err
}
