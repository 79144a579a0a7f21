package adaptertest

import (
	"fmt"
	"slices"
)

// namesRecords checks Item.record as far as the fixture allows. The field is optional.
func (c *sourceCheck) namesRecords() {
	if c.f.PutVersion != nil {
		c.ordersVersions()
		return
	}
	const edited, other = "edited.txt", "other.txt"
	c.add(edited, 100)
	c.add(other, 101)
	h := c.start()
	items := c.take(h, 2)
	record := h.recordOf(items[edited].Key)
	if record == "" || !h.polls(location) {
		c.t.Log("not checked: the source lists no records, and the fixture has no PutVersion")
		return
	}
	if h.recordOf(items[other].Key) == record {
		c.t.Errorf("%s and %s both have the record %q", edited, other, record)
	}
	if c.f.Replace == nil {
		return
	}
	c.f.Replace(c.t, edited, randomBytes(123))
	var got string
	h.wait("the new version", func() bool {
		for key, item := range h.items[location] {
			mayBeNew := key != items[edited].Key || item.GetMutable()
			if mayBeNew && key != items[other].Key {
				got = item.GetRecord()
				return true
			}
		}
		return false
	})
	if got != record {
		c.t.Errorf("the new version of %s has the record %q, want %q", edited, got, record)
	}
}

// ordersVersions interleaves the versions of two records.
func (c *sourceCheck) ordersVersions() {
	const records, total = 2, 8
	name := func(i int) string { return fmt.Sprintf("version-%d.txt", i) }
	for i := range total {
		c.put[name(i)] = randomBytes(100 + i)
		c.f.PutVersion(c.t, fmt.Sprintf("record-%d", i%records), name(i), c.put[name(i)])
	}
	h := c.start()
	items := c.take(h, total)
	arrivals := h.arrivals(location)
	for i := records; i < total; i++ {
		key := items[name(i)].Key
		previous := items[name(i-records)].Key
		switch record := h.recordOf(key); {
		case record == "":
			c.t.Errorf("%s has no record", name(i))
		case record != h.recordOf(previous):
			c.t.Errorf("%s has the record %q, want %q", name(i), record, h.recordOf(previous))
		case record == h.recordOf(items[name(i-1)].Key):
			c.t.Errorf("%s and %s both have the record %q", name(i-1), name(i), record)
		case slices.Index(arrivals, key) < slices.Index(arrivals, previous):
			c.t.Errorf("%s came before its earlier version %s", name(i), name(i-records))
		}
	}
}

func (h *Handler) recordOf(key string) (record string) {
	h.change(func() { record = h.items[location][key].GetRecord() })
	return record
}
