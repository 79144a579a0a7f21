package poll

import "github.com/fairlead-io/fairlead/sdk"

// holdLaterVersions keeps only the oldest version of each record, for nodes up to 0.5.0, which ignore records.
// That takes an early poll for each version, which a location that is polled at fixed times cannot ask for.
func (d *feed) holdLaterVersions(items []sdk.Item) (listed []sdk.Item) {
	if d.env.Ordered || d.env.PollEvery == 0 || d.p.storesPage() {
		return items
	}
	d.blocking = map[string]bool{}
	oldest := map[string]string{} // item keys by record
	for _, item := range items {
		if key, held := oldest[item.Record]; held {
			d.blocking[key] = true
			continue
		}
		oldest[item.Record] = item.Key
		listed = append(listed, item)
	}
	return listed
}
