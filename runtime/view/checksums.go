package view

import (
	"context"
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
		c.Complete = false
		c.Gaps = append(c.Gaps, "some messages up to "+formatTime(newest)+" have no recorded checksum, for example because version 0.6.0 or earlier handled them")
	}
	return nil
}
